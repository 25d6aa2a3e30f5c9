// Package textfile reads text as editors, spreadsheets and shells save it. Windows programs often put a byte order mark
// in front of UTF-8, and PowerShell writes UTF-16. The result is always UTF-8 without a mark.
package textfile

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"os"
	"slices"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Mark is the byte order mark in UTF-8.
const Mark = "\ufeff"

// Read returns the text of a file. The errors name the file.
func Read(path string) ([]byte, error) {
	b, err := os.ReadFile(path)
	return UTF8(b), err
}

// Authorities reads CA certificates (PEM) from a file. Its errors name the file.
func Authorities(file string) (*x509.CertPool, error) {
	pem, err := ReadPEM(file)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s holds no certificate in PEM form", file)
	}
	return pool, nil
}

// KeyPair returns the certificate and private key of two PEM files. The errors name the file that cannot be read.
func KeyPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, err := ReadPEM(certFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := ReadPEM(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(cert, key)
}

// UTF8 returns text as UTF-8 without a byte order mark. It returns b itself if b has no mark.
func UTF8(b []byte) []byte {
	if len(b) == 0 || b[0] < Mark[0] { // No mark begins with a lower byte, so the payload of a call is not copied.
		return b
	}
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), b) // It replaces what is invalid, and never fails.
	return text
}

// NewReader returns a reader of text as UTF-8 without a byte order mark.
func NewReader(from io.Reader) io.Reader {
	return transform.NewReader(from, unicode.BOMOverride(transform.Nop))
}

// Forms returns the bytes as which editors and shells save a line of text: without a mark, with one, and as PowerShell
// does. The line is given in one of these forms. Bytes that are no text have no forms.
func Forms(line []byte) [][]byte {
	text := bytes.TrimSpace(UTF8(line))
	if !utf8.Valid(text) {
		return nil
	}
	wide, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes(slices.Concat(text, []byte("\r\n")))
	return [][]byte{text, slices.Concat([]byte(Mark), text), wide}
}
