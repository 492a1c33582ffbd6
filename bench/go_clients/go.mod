module bench

go 1.27

require github.com/curlew/curlew/clients/go v0.0.0

replace github.com/curlew/curlew/clients/go => ../../clients/go
