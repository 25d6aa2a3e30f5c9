// Package textfile reads text as editors, spreadsheets and shells save it. Windows programs often put a byte order mark
// in front of UTF-8, and PowerShell writes UTF-16. The result is always UTF-8 without a mark.
package textfile

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Mark is the byte order mark in UTF-8.
const Mark = "\ufeff"

// Error is the reason why text cannot be read without guessing.
type Error string

// Error implements error.
func (e Error) Error() string { return string(e) }

// Values of Error.
const (
	ErrUTF32    Error = "the text is UTF-32; save it as UTF-8"
	ErrUnmarked Error = "the text contains zero bytes, like UTF-16 without a byte order mark; save it as UTF-8"
)

// Read returns the text of a file. The errors name the file.
func Read(path string) ([]byte, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if b, err = UTF8(b); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return b, nil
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

// UTF8 returns text as UTF-8 without a byte order mark. It returns b itself, or a part of it, unless that is UTF-16.
func UTF8(b []byte) ([]byte, error) {
	mark, from, err := detect(b[:min(len(b), longestMark)])
	switch {
	case err != nil:
		return nil, err
	case from == nil:
		return b[mark:], nil
	}
	return io.ReadAll(transform.NewReader(bytes.NewReader(b[mark:]), from))
}

// Forms returns the bytes as which editors and shells save a line of text: without a mark, with one, and as PowerShell
// does. The line is given in one of these forms.
func Forms(line []byte) ([][]byte, error) {
	text, err := UTF8(line)
	if err != nil {
		return nil, err
	}
	text = bytes.TrimSpace(text)
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes(append(bytes.Clone(text), "\r\n"...))
	if err != nil {
		return nil, err
	}
	return [][]byte{text, append([]byte(Mark), text...), wide}, nil
}

// longestMark is the number of bytes that detect needs.
const longestMark = 4

// detect returns the length of the byte order mark at the beginning of a text, and the decoder of its encoding. The
// decoder is nil for UTF-8.
func detect(begin []byte) (mark int, from transform.Transformer, err error) {
	switch {
	case bytes.HasPrefix(begin, []byte(Mark)):
		return len(Mark), nil, nil
	case bytes.HasPrefix(begin, []byte("\xff\xfe\x00\x00")), bytes.HasPrefix(begin, []byte("\x00\x00\xfe\xff")):
		return 0, nil, ErrUTF32
	case bytes.HasPrefix(begin, []byte("\xff\xfe")):
		return 2, unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewDecoder(), nil
	case bytes.HasPrefix(begin, []byte("\xfe\xff")):
		return 2, unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewDecoder(), nil
	case len(begin) > 1 && (begin[0] == 0) != (begin[1] == 0):
		return 0, nil, ErrUnmarked
	}
	return 0, nil, nil
}

// NewReader returns a reader of text as UTF-8 without a byte order mark. It reads nothing before its first Read.
func NewReader(from io.Reader) io.Reader { return &reader{from: from} }

type reader struct {
	from  io.Reader
	begun bool
	begin [longestMark]byte
}

// Read implements io.Reader.
func (r *reader) Read(p []byte) (int, error) {
	if !r.begun {
		r.begun = true
		n, err := io.ReadFull(r.from, r.begin[:])
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
			return 0, err
		}
		mark, decoder, err := detect(r.begin[:n])
		if err != nil {
			return 0, err
		}
		if r.from = io.MultiReader(bytes.NewReader(r.begin[mark:n]), r.from); decoder != nil {
			r.from = transform.NewReader(r.from, decoder)
		}
	}
	return r.from.Read(p)
}
