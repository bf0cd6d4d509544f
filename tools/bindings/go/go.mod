module oncelog

go 1.27
