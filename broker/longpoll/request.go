package longpoll

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"strconv"
	"strings"
)

const (
	maxLine = 1 << 10
	maxSend = 32 << 10 // bytes of MQTT in one request
)

var errMalformed = errors.New(`the body must begin with the line "open", or with "send", "read" or "close", ` +
	"an id and an offset; at most 32 KiB may follow")

// request is the parsed body of a request.
type request struct {
	verb   string
	id     string
	node   string // the node that id names
	offset int64
	data   []byte
}

// newID returns the id of a connection on a node. It has 128 random bits.
func newID(node string) string {
	return base64.RawURLEncoding.EncodeToString([]byte(node)) + "." + rand.Text()
}

// parseRequest parses a body. The data of the result aliases it.
func parseRequest(body []byte) (request, error) {
	line, data, isWhole := bytes.Cut(body, []byte("\n"))
	if !isWhole || len(line) >= maxLine || len(data) > maxSend {
		return request{}, errMalformed
	}
	words := strings.Split(string(line), " ")
	q := request{verb: words[0], data: data}
	if string(body) == "open\n" {
		return q, nil
	}
	isKnown := q.verb == "send" || q.verb == "close" || (q.verb == "read" && len(data) == 0)
	if !isKnown || len(words) != 3 {
		return request{}, errMalformed
	}
	encoded, _, _ := strings.Cut(words[1], ".")
	node, badNode := base64.RawURLEncoding.DecodeString(encoded)
	offset, badOffset := strconv.ParseUint(words[2], 10, 62)
	if badNode != nil || badOffset != nil {
		return request{}, errMalformed
	}
	q.id, q.node, q.offset = words[1], string(node), int64(offset)
	return q, nil
}
