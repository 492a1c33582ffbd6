// SPDX-License-Identifier: Apache-2.0

package curlewtest

import (
	"os/exec"
	"runtime"
	"syscall"
)

// run has Linux kill the node when this thread ends, because a test's process can end without its
// cleanups: by a panic, a timeout or a signal.
func run(node *exec.Cmd) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	node.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return node.Run()
}
