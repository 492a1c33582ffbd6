// Go's reverse proxy, as docs/proxies.md sets it up. The arguments are a certificate, its key and the URL of a node.
// Prints two URLs of its own: with TLS, and without.
package main

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	node := must(url.Parse(os.Args[3]))
	proxy := httputil.NewSingleHostReverseProxy(node)
	direct := proxy.Director
	proxy.Director = func(r *http.Request) { direct(r); r.Header.Del("Upgrade") }
	handler := http.MaxBytesHandler(proxy, 1<<40)
	secure, plain := must(net.Listen("tcp", "127.0.0.1:0")), must(net.Listen("tcp", "127.0.0.1:0"))
	fmt.Printf("https://%s http://%s\n", secure.Addr(), plain.Addr())
	go func() { panic(http.Serve(plain, handler)) }()
	panic(http.ServeTLS(secure, handler, os.Args[1], os.Args[2]))
}
