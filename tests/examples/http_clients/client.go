// Sends requests with Go's default client. __init__.py describes the input and the output.
package main

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
)

var (
	stream io.Closer
	lines  *bufio.Reader
)

func run(fields []string) (string, error) {
	switch fields[0] {
	case "line":
		line, err := lines.ReadBytes('\n')
		return fmt.Sprintf("%x", line), err
	case "close":
		return "", stream.Close()
	}
	var body io.Reader
	if fields[3] == "chunks" {
		body = io.MultiReader(strings.NewReader(fields[4])) // hides the length
	} else if fields[3] == "whole" {
		body = strings.NewReader(fields[4])
	}
	request, err := http.NewRequest(fields[1], fields[2], body)
	if err != nil {
		return "", err
	}
	for i := 5; i < len(fields); i += 2 {
		request.Header.Set(fields[i], fields[i+1])
	}
	reply, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	head := fmt.Sprintf("%d\t%d\t%s\t", reply.ProtoMajor, reply.StatusCode, reply.Header.Get("ETag"))
	if fields[0] == "open" {
		stream, lines = reply.Body, bufio.NewReader(reply.Body)
		return head, nil
	}
	defer reply.Body.Close()
	content, err := io.ReadAll(reply.Body)
	return fmt.Sprintf("%s%x", head, content), err
}

func main() {
	input := bufio.NewScanner(os.Stdin)
	input.Buffer(nil, 1<<20)
	for input.Scan() {
		output, err := run(strings.Split(input.Text(), "\t"))
		if err != nil {
			panic(err)
		}
		fmt.Println(output)
	}
}
