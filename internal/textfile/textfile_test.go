package textfile

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
)

func TestText(t *testing.T) {
	for _, c := range []struct {
		name, saved, want string
	}{
		{name: "empty"},
		{name: "one byte", saved: "a", want: "a"},
		{name: "UTF-8", saved: "한글\r\n", want: "한글\r\n"},
		{name: "marked UTF-8", saved: "\xef\xbb\xbfa: 한", want: "a: 한"},
		{name: "only a mark", saved: "\xef\xbb\xbf"},
		{name: "a mark within the text", saved: "a\ufeff", want: "a\ufeff"},
		{name: "UTF-16 of PowerShell", saved: "\xff\xfea\x00\x5c\xd5\r\x00\n\x00", want: "a한\r\n"},
		{name: "UTF-16, high byte first", saved: "\xfe\xff\x00a\xd5\x5c", want: "a한"},
		{name: "a character of two units", saved: "\xff\xfe\x3d\xd8\x00\xde", want: "😀"},
		{name: "invalid bytes", saved: "\xff\x80ab", want: "\xff\x80ab"},
	} {
		t.Run(c.name, func(t *testing.T) {
			check := func(how string, got []byte, err error) {
				t.Helper()
				if string(got) != c.want || err != nil {
					t.Errorf("%s: %q, %v; want %q", how, got, err, c.want)
				}
			}
			check("UTF8", UTF8([]byte(c.saved)), nil)
			got, err := io.ReadAll(NewReader(iotest.OneByteReader(strings.NewReader(c.saved))))
			check("NewReader", got, err)
			path := filepath.Join(t.TempDir(), "text")
			if err := os.WriteFile(path, []byte(c.saved), 0o600); err != nil {
				t.Fatal(err)
			}
			got, err = Read(path)
			check("Read", got, err)
		})
	}
}

// The error of a connection that breaks reaches the caller.
func TestReaderFails(t *testing.T) {
	broken := errors.New("broken")
	if _, err := io.ReadAll(NewReader(io.MultiReader(strings.NewReader("ab"), iotest.ErrReader(broken)))); !errors.Is(err, broken) {
		t.Error(err)
	}
}

func TestTextWithoutAMarkIsNotCopied(t *testing.T) {
	payload := []byte(`{"text":"한글"}`)
	if &UTF8(payload)[0] != &payload[0] {
		t.Error("UTF8 has copied the text")
	}
}

// UTF-16 would replace the invalid bytes, and so give a form that is easier to guess.
func TestABinarySecretHasNoOtherForms(t *testing.T) {
	if forms := Forms([]byte("\x80\x81\x82 0123456789abcdef")); forms != nil {
		t.Errorf("the forms are %q", forms)
	}
}
