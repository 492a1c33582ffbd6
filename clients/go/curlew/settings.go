// SPDX-License-Identifier: Apache-2.0

// The variables, addresses and token file, as editors, shells and Docker leave them.
// No message quotes a possible token.

package curlew

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

const tokenFileMax = 64 << 10

var (
	// A file's name is short, a path, or has an extension.
	fileName    = regexp.MustCompile(`^(.{1,15}|(/[a-z]{3,}|[.~]+)/.*|.*\.[a-z]{2,6})$`)
	comment     = regexp.MustCompile(`^(#|;(\s|$))`)
	listItem    = regexp.MustCompile(`[^,;\s"']+`)
	endsInPort  = regexp.MustCompile(`:\d+$`)
	wholeURL    = regexp.MustCompile(`^((?i:https?))://([\w.-]+|\[[\w:.%]+\])(?::(\d+))?(/[\w.~%/-]*)?$`)
	visibleText = regexp.MustCompile(`^[ -~]*$`)
)

// withoutMarks removes all byte order marks, because a text may consist of several joined files.
func withoutMarks(text string) string {
	return strings.ReplaceAll(text, "\ufeff", "")
}

// unwrap removes byte order marks, and the white space and quotes around a value.
func unwrap(text string) string {
	text = strings.TrimSpace(withoutMarks(text))
	if last := len(text) - 1; last > 0 && text[0] == text[last] && (text[0] == '"' || text[0] == '\'') {
		return strings.TrimSpace(text[1:last])
	}
	return text
}

// linesOf returns the lines that are neither empty nor a comment.
func linesOf(text string) (lines []string) {
	for _, line := range strings.FieldsFunc(text, func(r rune) bool { return r == '\r' || r == '\n' }) {
		if line = unwrap(line); line != "" && !comment.MatchString(line) {
			lines = append(lines, line)
		}
	}
	return lines
}

// isWord reports whether text is one word of ASCII characters, or empty.
func isWord(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' })
}

// A file is named by a variable. Its path is empty if the variable is not set.
type file struct {
	path  string // absolute, because the program may change its directory
	shown string // for messages; it omits a value that may be a token or key
}

func fileIn(variable string) file {
	given := unwrap(os.Getenv(variable))
	named := file{given, variable}
	if path, err := filepath.Abs(given); given != "" && err == nil {
		named.path = path
	}
	if fileName.MatchString(given) {
		named.shown += "=" + given
	}
	return named
}

// read returns at most limit bytes. Its error does not quote the path.
func (f file) read(limit int64) (data []byte, err error) {
	opened, err := os.Open(f.path)
	if err == nil {
		defer opened.Close()
		data, err = io.ReadAll(io.LimitReader(opened, limit))
	}
	if withPath, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, withPath.Err
	}
	return data, err
}

func (f file) readToken() (string, error) {
	data, err := f.read(tokenFileMax + 1)
	var reason string
	switch lines := linesOf(string(data)); {
	case err != nil:
		reason = err.Error() + "; it must name a file that contains the token"
	case len(data) > tokenFileMax:
		reason = "the file is larger than 64 KiB; name the file that contains the token"
	case bytes.Contains(data, []byte{0}):
		reason = "the file is UTF-16 or binary; save it as UTF-8"
	case len(lines) == 0:
		reason = "the file is empty or has only comments; save the token in it"
	case !isWord(lines[0]):
		reason = "a token is one word of ASCII characters; name a file that has only the token"
	default:
		return lines[0], nil
	}
	return "", failure("unauthenticated", "cannot read %s: %s", f.shown, reason)
}

// listedAddresses returns the addresses in the given texts, or else those of CURLEW_URL.
func listedAddresses(given []string) []string {
	text := strings.Join(given, ",")
	if len(given) == 0 {
		if text = os.Getenv("CURLEW_URL"); text == "" {
			text = "127.0.0.1"
		}
	}
	return listItem.FindAllString(strings.Join(linesOf(text), ","), -1)
}

// A location is the URL of a node or proxy.
type location struct {
	scheme, authority, prefix string
	host, port                string
}

func (l location) String() string {
	return l.scheme + "://" + l.authority + l.prefix
}

// parseLocation gives a bare name, such as n1, this scheme and the port 2181.
func parseLocation(text, scheme string) (location, error) {
	if !strings.Contains(text, "://") {
		if text = strings.TrimRight(text, "/"); strings.Contains(text, "/") {
			return location{}, badArguments("an address has no chroot; for the path of a proxy, write a whole URL")
		}
		if !endsInPort.MatchString(text) {
			text += ":2181"
		}
		text = scheme + "://" + text
	}
	bad := badArguments("an address must be like n1, n1:2181 or https://n1:2181, without a user or query")
	parts := wholeURL.FindStringSubmatch(text)
	if parts == nil {
		return location{}, bad
	}
	l := location{scheme: strings.ToLower(parts[1]), authority: strings.ToLower(parts[2]), port: parts[3]}
	l.host, l.prefix = strings.Trim(l.authority, "[]"), strings.TrimRight(parts[4], "/")
	if l.port == "" {
		l.port = map[string]string{"http": "80", "https": "443"}[l.scheme]
	} else {
		l.authority += ":" + l.port
	}
	if port, err := strconv.ParseUint(l.port, 10, 16); err != nil || port == 0 {
		return location{}, bad
	}
	return l, nil
}
