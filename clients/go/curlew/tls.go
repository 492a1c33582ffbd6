// SPDX-License-Identifier: Apache-2.0

// The settings for TLS. Unless the program gives them, they come from files.

package curlew

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"sync"
)

const pemFileMax = 16 << 20

type trust struct {
	authority, certificate, key file

	mutex    sync.Mutex
	config   *tls.Config // the program's, or the last one that the files gave
	versions []os.FileInfo
}

func newTrust(given *tls.Config) *trust {
	if given != nil {
		return &trust{config: given.Clone()}
	}
	return &trust{
		authority:   fileIn("CURLEW_AUTHORITY"),
		certificate: fileIn("CURLEW_CERTIFICATE"),
		key:         fileIn("CURLEW_KEY"),
	}
}

// forHost returns the settings for a new connection. It reads the files again if one has changed.
// While they cannot be used, the last good settings stay.
func (t *trust) forHost(host string) (*tls.Config, error) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if versions, changed := t.look(); changed || t.config == nil {
		if loaded, err := t.load(); err == nil {
			t.config, t.versions = loaded, versions
		} else if t.config == nil {
			return nil, err
		}
	}
	config := t.config.Clone()
	config.NextProtos = nil // net/http adds "h2" to settings that it shares
	if config.ServerName == "" {
		config.ServerName = host
	}
	return config, nil
}

// look reports no change if a file is missing, or can be read only once, like a pipe.
func (t *trust) look() (versions []os.FileInfo, changed bool) {
	for _, each := range []file{t.authority, t.certificate, t.key} {
		if each.path == "" {
			continue
		}
		info, err := os.Stat(each.path)
		if err != nil || !info.Mode().IsRegular() {
			return nil, false
		}
		changed = changed || t.versions == nil || differs(t.versions[len(versions)], info)
		versions = append(versions, info)
	}
	return versions, changed
}

func differs(old, info os.FileInfo) bool {
	return !os.SameFile(old, info) || old.Size() != info.Size() || !old.ModTime().Equal(info.ModTime())
}

// load trusts only CURLEW_AUTHORITY if that is set, and otherwise the system's authorities.
func (t *trust) load() (*tls.Config, error) {
	var contents [3][]byte
	for i, each := range []file{t.authority, t.certificate, t.key} {
		if each.path == "" {
			continue
		}
		data, err := each.read(pemFileMax)
		if err != nil {
			return nil, errors.New("cannot use " + each.shown + ": " + err.Error())
		}
		contents[i] = []byte(withoutMarks(string(data)))
	}
	authority, certificate, key := contents[0], contents[1], contents[2]
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if t.authority.path != "" {
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(authority) {
			return nil, errors.New("cannot use " + t.authority.shown + ": the file has no certificate in PEM")
		}
	}
	if t.certificate.path != "" {
		if t.key.path == "" {
			key = certificate
		}
		pair, err := tls.X509KeyPair(certificate, key)
		if err != nil {
			return nil, errors.New("cannot use " + t.certificate.shown + " with " + t.key.shown + ": " + err.Error())
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}
