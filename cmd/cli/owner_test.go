//go:build real && linux

package cli

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

// TestRepairAsRoot checks that the service's user can start the node after root has repaired the data. The files must
// belong to the owner of the data directory.
func TestRepairAsRoot(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: root can run commands for another user")
	}
	dir, program := openDir(t)
	data := filepath.Join(dir, "data")
	makeData := func() {
		t.Helper()
		if err := os.RemoveAll(data); err != nil {
			t.Fatal(err)
		}
		if err := os.Mkdir(data, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.Chown(data, strangerID, strangerID); err != nil {
			t.Fatal(err)
		}
	}
	service := surroundings{prepare: func(cmd *exec.Cmd) {
		cmd.Path = program
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: strangerID, Gid: strangerID}}
	}}
	args := nodeArgs(data, "--dev")
	asRoot := func(words ...string) {
		t.Helper()
		p := surroundings{}.start(t, append(words, "--data-dir", data, "--set", "node.name=one")...)
		if code := p.wait(); code != shell.ExitOK {
			t.Fatalf("%s: exit code %d\n%s", words[0], code, p.err)
		}
		belongsTo(t, data, strangerID)
	}

	makeData()
	n := service.start(t, args...).node()
	backup := filepath.Join(t.TempDir(), "backup") // belongs to root
	command(t, "x\n", shell.ExitOK, "backup", backup, "--server", "http://"+n.at().Web, "--user", "admin", "--password-stdin")
	n.stop()
	asRoot("verify")
	asRoot("cluster", "recover", "--yes")
	service.start(t, args...).node().stop()
	wrong := startNode(t, args...)
	wrong.says(0, "run it as that user")
	wrong.stop()

	makeData()
	asRoot("restore", backup)
	service.start(t, args...).node().stop()
}

// TestCheckAsRoot checks that config --check refuses a key that root can read, but the service's user cannot.
func TestCheckAsRoot(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: root can run commands for another user")
	}
	dir, _ := openDir(t)
	key := filepath.Join(dir, "backup.age")
	command(t, "", shell.ExitOK, "backup", "--new-key", key)
	giveAndCheck := func(path string, want int) string {
		t.Helper()
		if err := os.Chown(path, strangerID, strangerID); err != nil {
			t.Fatal(err)
		}
		p := surroundings{}.start(t, "config", "--check", "--data-dir", dir, "--set", "backup.key_file="+key)
		if code := p.wait(); code != want {
			t.Fatalf("exit code %d, want %d\n%s", code, want, p.err)
		}
		return p.err.String()
	}
	if said := giveAndCheck(dir, shell.ExitConfig); !strings.Contains(said, "backup.age: permission denied") {
		t.Errorf("the check does not name the key: %s", said)
	}
	giveAndCheck(key, shell.ExitOK)
}

// belongsTo reports each file below dir that does not belong to the user and group id.
func belongsTo(t *testing.T, dir string, id uint32) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		if st := info.Sys().(*syscall.Stat_t); st.Uid != id || st.Gid != id {
			t.Errorf("%s belongs to %d:%d", path, st.Uid, st.Gid)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// TestUsersFileOfRoot checks that the service can read a users file that root has created.
func TestUsersFileOfRoot(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: root can make files for another user")
	}
	const group = strangerID
	for _, tt := range []struct {
		name     string
		uid, gid int // owner of the directory
		config   bool
		want     string // owner, group and mode
	}{
		{"folder of the group", 0, group, false, "0 65534 -rw-r-----"},
		{"folder of the user", group, group, false, "65534 65534 -rw-------"},
		{"folder of root and a configuration", 0, 0, true, "0 65534 -rw-r-----"},
		{"folder of root", 0, 0, false, "0 0 -rw-------"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			folder, data := t.TempDir(), t.TempDir()
			for dir, owner := range map[string][2]int{folder: {tt.uid, tt.gid}, data: {group, group}} {
				if err := os.Chown(dir, owner[0], owner[1]); err != nil {
					t.Fatal(err)
				}
			}
			users := filepath.Join(folder, "users")
			args := []string{"user", "add", "alice", "--file", users}
			if tt.config {
				args = []string{"user", "add", "alice", "--config", writeConfig(t, "node: {data_dir: "+data+"}\nauth: {users_file: "+users+"}\n")}
			}
			for _, name := range []string{"alice", "bob"} { // the second call replaces the file
				args[2] = name
				command(t, "correct horse\n", shell.ExitOK, args...)
				info, err := os.Stat(users)
				if err != nil {
					t.Fatal(err)
				}
				st := info.Sys().(*syscall.Stat_t)
				if got := fmt.Sprint(st.Uid, " ", st.Gid, " ", info.Mode()); got != tt.want {
					t.Errorf("%s: %s, want %s", name, got, tt.want)
				}
			}
		})
	}
}
