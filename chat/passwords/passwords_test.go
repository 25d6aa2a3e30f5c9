package passwords

import (
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/test/disktest"
)

// TestFlippedBitInThePasswords checks that a damaged line is reported and names no user for a logout. The other lines
// still count.
func TestFlippedBitInThePasswords(t *testing.T) {
	name := filepath.Join(t.TempDir(), "passwords")
	want := map[filePassword]bool{{"chat/ann", "first"}: true, {"chat/Living Room", "second"}: true, {"game/bob", "third"}: true}
	if err := watcherOf(vfs.Default, name, want).save(); err != nil {
		t.Fatal(err)
	}
	load := func(content []byte) (map[filePassword]bool, error) {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
		p := watcherOf(vfs.Default, name, map[filePassword]bool{})
		return p.accepted, p.load()
	}
	whole := disktest.Content(t, vfs.Default, name)
	if got, err := load(whole); err != nil || !maps.Equal(got, want) {
		t.Fatalf("%v, %v", got, err)
	}
	for damaged := range disktest.Flips(whole) {
		got, err := load(damaged)
		if err == nil || len(got) == 0 {
			t.Fatalf("%q gives %v, %v", damaged, got, err)
		}
		for pw := range got {
			if !want[pw] {
				t.Fatalf("%q gives %v", damaged, pw)
			}
		}
	}
}

// A node that lost the file would not end the logins of a password that is changed before its next start.
func TestPasswordsSurvivePowerCut(t *testing.T) {
	fs, name := vfs.NewCrashableMem(), "/passwords"
	want := map[filePassword]bool{{"chat/ann", "first"}: true}
	if err := watcherOf(fs, name, want).save(); err != nil {
		t.Fatal(err)
	}
	p := watcherOf(fs.CrashClone(vfs.CrashCloneCfg{}), name, map[filePassword]bool{})
	if err := p.load(); err != nil || !maps.Equal(p.accepted, want) {
		t.Fatalf("after the power cut: %v, %v", p.accepted, err)
	}
}

func watcherOf(fs vfs.FS, path string, accepted map[filePassword]bool) *Watcher {
	return &Watcher{cfg: Config{File: vfsdisk.SmallFile{FS: fs, Path: path}}, accepted: accepted, unsaved: true}
}
