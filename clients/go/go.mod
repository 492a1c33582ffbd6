module github.com/curlew/curlew/clients/go

go 1.27
