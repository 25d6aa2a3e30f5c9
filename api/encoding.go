package api

import (
	"bufio"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/madang-chat/madang/protocol/problem"
)

// encodings are the accepted values of Content-Encoding, as refusals name them.
const encodings = "gzip, deflate"

// encodingOf returns the Content-Encoding of a request; "" = none.
func encodingOf(h http.Header) string {
	e := strings.ToLower(strings.TrimSpace(strings.Join(h.Values("Content-Encoding"), ",")))
	if e == "identity" {
		return ""
	}
	return strings.TrimPrefix(e, "x-")
}

// decompress returns the body of a request without its Content-Encoding. The caller limits what is read: a small body
// can become very large. A body with an encoding that is not accepted is returned unchanged; checkEncoding refuses it.
func decompress(encoding string, body io.ReadCloser) io.ReadCloser {
	switch encoding {
	case "gzip", "deflate":
		return &compressed{ReadCloser: body, encoding: encoding}
	}
	return body
}

// compressed decompresses a body. It reads nothing before its first Read.
type compressed struct {
	io.ReadCloser
	encoding string
	content  io.Reader
}

// Read returns decompressed bytes. The error is a *problem.Problem if the body is not compressed as it says.
func (c *compressed) Read(p []byte) (n int, err error) {
	if c.content == nil {
		if c.encoding == "gzip" {
			c.content, err = gzip.NewReader(c.ReadCloser)
		} else {
			c.content, err = newInflater(c.ReadCloser)
		}
	}
	if err == nil {
		n, err = c.content.Read(p)
	}
	corrupt := flate.CorruptInputError(0)
	if errors.As(err, &corrupt) || errors.Is(err, gzip.ErrHeader) || errors.Is(err, gzip.ErrChecksum) || errors.Is(err, zlib.ErrChecksum) {
		return 0, problem.New(problem.BadPayload, "The body is not valid %s, as its Content-Encoding says.", c.encoding)
	}
	return n, err
}

// newInflater returns a reader for the encoding deflate. It is defined with the header of zlib, but some clients omit
// that.
func newInflater(from io.Reader) (io.Reader, error) {
	r := bufio.NewReaderSize(from, 512)
	head, err := r.Peek(2)
	if err == nil && head[0]&0xf == 8 && (int(head[0])<<8+int(head[1]))%31 == 0 {
		return zlib.NewReader(r)
	}
	return flate.NewReader(r), nil
}
