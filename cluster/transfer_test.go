package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/disk"
)

// The transfer breaks off in the fifth of six files, and the receiver restarts. Meanwhile one file changes, one goes,
// and one is damaged at the receiver.
func TestTransferResumes(t *testing.T) {
	const size = 10_000
	from, snapshots, to := t.TempDir(), t.TempDir(), t.TempDir()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	write := func(i int, content byte) {
		must(os.WriteFile(filepath.Join(from, fmt.Sprint("table-", i)), bytes.Repeat([]byte{content}, size), 0o600))
	}
	transfer := func(limit int64) (sent int64, err error) {
		s, err := openSnapshots(disk.OS(), snapshots, nil)
		must(err)
		stream, err := newStreamWriter(disk.OS(), from, 9, acceptFile)
		must(err)
		defer stream.Close()
		kept := map[string]string{}
		for _, name := range s.kept("") {
			kept[strings.SplitN(name, "-", 2)[1]] = name
		}
		must(stream.skip(t.Context(), kept))
		_, err = s.receive(io.LimitReader(stream, min(limit, stream.size)), to)
		return stream.size, err
	}
	for i := range 6 {
		write(i, byte(i))
	}
	if _, err := transfer(4.5 * size); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Fatal(err)
	}
	write(1, 'x')
	must(os.Remove(filepath.Join(from, "table-2")))
	damaged, _ := filepath.Glob(filepath.Join(snapshots, partialDir, "*table-3"))
	must(os.WriteFile(damaged[0], make([]byte, size), 0o600))
	if sent, err := transfer(1 << 30); !errors.Is(err, errStream) || sent/size != 3 {
		t.Errorf("the second attempt has %d bytes, want three files and a refusal; %v", sent, err)
	}
	if sent, err := transfer(1 << 30); err != nil || sent/size != 1 {
		t.Errorf("the third attempt has %d bytes, want one file; %v", sent, err)
	}
	for i := range 6 {
		want, _ := os.ReadFile(filepath.Join(from, fmt.Sprint("table-", i)))
		if got, _ := os.ReadFile(filepath.Join(to, fmt.Sprint("table-", i))); !bytes.Equal(got, want) {
			t.Errorf("file %d differs", i)
		}
	}
	if left, _ := os.ReadDir(snapshots); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

func FuzzKeptName(f *testing.F) {
	for _, name := range []string{"0-1-a", "0-1-..%2Fboot", "0-1-%2Fetc", "a/b-1-c", "0-x-a", "0-1-", "0-1-%"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if file, err := parseKept(name); err == nil && (!filepath.IsLocal(file.path) || filepath.Base(name) != name) {
			t.Errorf("%q leaves its directory as %+v", name, file)
		}
	})
}
