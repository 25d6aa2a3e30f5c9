package disk_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/madang-chat/madang/internal/disk"
)

func TestReplaceLeavesOneWholeFile(t *testing.T) {
	failure := errors.New("failure")
	for name, tc := range map[string]struct {
		writeErr, checkErr, wantErr error
		want                        string
	}{
		"success":      {want: "new"},
		"failed write": {writeErr: failure, wantErr: failure, want: "old"},
		"failed check": {checkErr: failure, wantErr: failure, want: "old"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			file := filepath.Join(dir, "file")
			if err := disk.WriteFile(disk.OS(), file, []byte("old")); err != nil {
				t.Fatal(err)
			}
			err := disk.Replace(disk.Replacement{
				Name: file, TempDir: dir,
				Write: func(f *os.File) error {
					_, err := f.WriteString("new")
					return errors.Join(err, tc.writeErr)
				},
				BeforeRename: func(string) error { return tc.checkErr },
			})
			if !errors.Is(err, tc.wantErr) {
				t.Errorf("Replace returns %v, want %v", err, tc.wantErr)
			}
			if got, err := os.ReadFile(file); err != nil || string(got) != tc.want {
				t.Errorf("the file has %q, %v, want %q", got, err, tc.want)
			}
			if names, err := disk.OS().List(dir); err != nil || len(names) != 1 {
				t.Errorf("the directory has %v, %v", names, err)
			}
		})
	}
}
