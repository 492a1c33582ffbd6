// SPDX-License-Identifier: Apache-2.0

// Checks paths, and encodes them for URLs (rule 1).

package curlew

import (
	"fmt"
	"strings"
)

// encodePath returns a text that fits into the path or the query of a URL.
func encodePath(path string) (string, error) {
	return escape(path, "/"), checkPath(path)
}

func checkPath(path string) error {
	if !strings.HasPrefix(path, "/") {
		return failure("bad-path", "%q must begin with /", path)
	}
	if ended := path + "/"; path != "/" &&
		(strings.Contains(ended, "//") || strings.Contains(ended, "/./") || strings.Contains(ended, "/../")) {
		return failure("bad-path", `%q has a component that is empty, "." or ".."`, path)
	}
	for _, r := range path { // a byte that is not UTF-8 counts as U+FFFD
		if !(' ' <= r && r <= '~' || 0xa0 <= r && r <= 0xd7ff || 0xf900 <= r && r <= 0xffef) {
			return failure("bad-path", "%q has a character that paths cannot have", path)
		}
	}
	return nil
}

// escape percent-encodes all bytes but the unreserved ones, and those in kept.
func escape(text, kept string) string {
	escaped := make([]byte, 0, len(text))
	for _, b := range []byte(text) {
		if 'a' <= b && b <= 'z' || 'A' <= b && b <= 'Z' || '0' <= b && b <= '9' ||
			strings.IndexByte("-._~", b) >= 0 || strings.IndexByte(kept, b) >= 0 {
			escaped = append(escaped, b)
		} else {
			escaped = fmt.Appendf(escaped, "%%%02X", b)
		}
	}
	return string(escaped)
}
