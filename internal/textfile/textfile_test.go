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
		err               error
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
		{name: "UTF-16 without a mark", saved: "{\x00}\x00", err: ErrUnmarked},
		{name: "the same, high byte first", saved: "\x00{\x00}", err: ErrUnmarked},
		{name: "UTF-32", saved: "\xff\xfe\x00\x00a\x00\x00\x00", err: ErrUTF32},
	} {
		t.Run(c.name, func(t *testing.T) {
			check := func(how string, got []byte, err error) {
				t.Helper()
				if string(got) != c.want || !errors.Is(err, c.err) {
					t.Errorf("%s: %q, %v; want %q, %v", how, got, err, c.want, c.err)
				}
			}
			got, err := UTF8([]byte(c.saved))
			check("UTF8", got, err)
			got, err = io.ReadAll(NewReader(iotest.OneByteReader(strings.NewReader(c.saved))))
			check("NewReader", got, err)
			path := filepath.Join(t.TempDir(), "text")
			if err := os.WriteFile(path, []byte(c.saved), 0o600); err != nil {
				t.Fatal(err)
			}
			got, err = Read(path)
			check("Read", got, err)
			if err != nil && !strings.HasPrefix(err.Error(), path) {
				t.Errorf("%v does not name %s", err, path)
			}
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
