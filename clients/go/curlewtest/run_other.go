// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package curlewtest

import "os/exec"

func run(node *exec.Cmd) error {
	return node.Run()
}
