package textfile

import (
	"bytes"
	"encoding/pem"
	"strconv"
	"strings"
	"testing"
)

var pemKey = string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: bytes.Repeat([]byte{0xff, 0xfe, 7}, 40)}))

func TestTidyPEM(t *testing.T) {
	two := pemKey + pemKey
	for name, pasted := range map[string]string{
		"as it is":        two,
		"indented":        "key: |\n    " + strings.ReplaceAll(two, "\n", "\n    "),
		"CR":              strings.ReplaceAll(two, "\n", "\r"),
		"CRLF":            strings.ReplaceAll(two, "\n", "\r\n"),
		"one line":        strings.ReplaceAll(two, "\n", " "),
		"no line breaks":  strings.ReplaceAll(two, "\n", ""),
		"JSON":            strings.ReplaceAll(strconv.Quote(strings.ReplaceAll(two, "\n", "\r\n")), "/", `\/`),
		"no-break spaces": strings.ReplaceAll(two, "\n", "\n\u00a0"),
		"an old key":      "# " + strconv.Quote(pemKey) + "\n" + two,
	} {
		if got := string(TidyPEM([]byte(pasted))); got != two {
			t.Errorf("%s: %q", name, got)
		}
	}
	encrypted := string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Headers: map[string]string{"Proc-Type": "4,ENCRYPTED"}}))
	for _, other := range []string{"", "c2VjcmV0\n", encrypted} {
		if got := string(TidyPEM([]byte(other))); got != other {
			t.Errorf("%q became %q", other, got)
		}
	}
}

func FuzzTidyPEM(f *testing.F) {
	f.Add([]byte(strconv.Quote(pemKey)))
	f.Fuzz(func(t *testing.T, text []byte) {
		if once := TidyPEM(text); !bytes.Equal(TidyPEM(once), once) {
			t.Fatalf("a second pass changes %q", once)
		}
	})
}
