module example.org/examples

go 1.27.0
