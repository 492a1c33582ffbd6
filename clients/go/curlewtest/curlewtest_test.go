// SPDX-License-Identifier: Apache-2.0

//go:build linux

package curlewtest

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

func listens(address string) bool {
	connection, err := net.Dial("tcp", address)
	if err == nil {
		connection.Close()
	}
	return err == nil
}

func TestEachTestHasAnEmptyNodeWhateverTheVariablesSay(t *testing.T) {
	absent := filepath.Join(t.TempDir(), "absent")
	for name, value := range map[string]string{"URL": "not an address/", "TOKEN_FILE": absent, "AUTHORITY": absent,
		"CERTIFICATE": absent, "KEY": absent, "FENCE": "12345", "ACCESS": "closed", "LOG_LEVEL": "error"} {
		t.Setenv("CURLEW_"+name, value)
	}
	t.Run("group", func(t *testing.T) {
		for _, scheme := range []string{"", "http://"} {
			t.Run(scheme, func(t *testing.T) {
				t.Parallel()
				if _, err := Connect(t, scheme+Start(t)).Create(t.Context(), "/first", nil); err != nil {
					t.Fatal(err)
				}
			})
		}
	})
	if os.Getenv("CURLEW_FENCE") != "12345" {
		t.Error("CURLEW_FENCE has changed")
	}
}

func TestTheClientEndsWithTheTestAndThenTheNode(t *testing.T) {
	var address string
	t.Run("user", func(t *testing.T) {
		address = Start(t)
		var held func() bool
		t.Cleanup(func() {
			if held() || !listens(address) {
				t.Error("the client must end first")
			}
		})
		lock, err := Connect(t, address).Lock(t.Context(), "/lock", "")
		if held = lock.Held; err != nil {
			t.Fatal(err)
		}
	})
	if listens(address) {
		t.Error("the node still runs")
	}
}

func TestTheNodeEndsWithAKilledProcess(t *testing.T) {
	if os.Getenv("TO_BE_KILLED") != "" {
		address := Start(t)
		if _, err := Connect(t, address).Put(t.Context(), "/ready", nil); err == nil {
			fmt.Println(address)
			io.ReadAll(os.Stdin)
		}
		return
	}
	child := exec.Command(os.Args[0], "-test.run", t.Name())
	child.Env = append(os.Environ(), "TO_BE_KILLED=1", "TMPDIR="+t.TempDir())
	child.StdinPipe()
	output, _ := child.StdoutPipe()
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	line, _ := bufio.NewReader(output).ReadString('\n')
	address := strings.TrimSpace(line)
	if !strings.HasPrefix(address, "127.0.0.1:") || !listens(address) {
		t.Errorf("the process has no node: %s", line)
	}
	child.Process.Kill()
	child.Wait()
	for deadline := time.Now().Add(time.Minute); !t.Failed() && listens(address); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Error("the node still runs")
		}
	}
}

// A doomed test must fail, and keeps the message.
type doomed struct {
	testing.TB
	message string
}

func (d *doomed) Fatalf(format string, arguments ...any) {
	d.message = fmt.Sprintf(format, arguments...)
	runtime.Goexit()
}

func fails(t *testing.T, test func(testing.TB), parts ...string) {
	t.Helper()
	d, ended := &doomed{TB: t}, make(chan struct{})
	go func() {
		defer close(ended)
		test(d)
	}()
	<-ended
	for _, part := range parts {
		if !strings.Contains(d.message, part) {
			t.Errorf("the message lacks %q: %q", part, d.message)
		}
	}
}

func TestAFailureSaysWhatToDo(t *testing.T) {
	sleep, _ := exec.LookPath("sleep")
	folder := t.TempDir()
	t.Setenv("PATH", folder)
	install := func(script string) { os.WriteFile(filepath.Join(folder, "curlewd"), []byte(script), 0o700) }
	start := func(t testing.TB) { Start(t) }

	fails(t, start, "put curlewd into the PATH", "container")
	install("no program")
	fails(t, start, "exec format error", "install Curlew again")
	install("#!/bin/sh\necho the disk is full >&2; exit 3")
	fails(t, start, "exit status 3", "the disk is full")
	install("#!/bin/sh\nexec " + sleep + " 600")
	defer func(usual time.Duration) { startTime = usual }(startTime)
	startTime = 10 * time.Millisecond
	fails(t, start, "does not listen after 10ms")
	fails(t, func(t testing.TB) { Connect(t, "") }, "needs an address such as")
}
