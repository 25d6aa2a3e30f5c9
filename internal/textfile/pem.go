package textfile

import (
	"bytes"
	"encoding/base64"
	"encoding/pem"
	"regexp"
	"strings"
)

var (
	pemComment = regexp.MustCompile(`(?m)^[ \t]*#.*`)
	pemBlock   = regexp.MustCompile(`(?s)-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END [A-Z0-9 ]+-----`)
	escapes    = strings.NewReplacer(`\r`, "\n", `\n`, "\n", `\/`, "/")
)

// ReadPEM is Read followed by TidyPEM.
func ReadPEM(path string) ([]byte, error) {
	text, err := Read(path)
	return TidyPEM(text), err
}

// TidyPEM repairs keys and certificates as people paste them: indented, in one line, or with the escapes of JSON. It returns
// text unchanged if that has no block, or a block that it cannot repair.
func TidyPEM(text []byte) []byte {
	var tidy bytes.Buffer
	uncommented := pemComment.ReplaceAllString(strings.ReplaceAll(string(text), "\r", "\n"), "")
	for _, m := range pemBlock.FindAllStringSubmatch(escapes.Replace(uncommented), -1) {
		der, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(m[2]), ""))
		if err != nil {
			return text
		}
		tidy.Write(pem.EncodeToMemory(&pem.Block{Type: m[1], Bytes: der}))
	}
	if tidy.Len() == 0 {
		return text
	}
	return tidy.Bytes()
}
