module oncelog

go 1.19
