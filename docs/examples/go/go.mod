module recovery

go 1.19
