package backup_test

import (
	"bytes"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/cmd/cli"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/backup"
)

const contract = "the bytes of a contract"

// office is a node with one file in a bucket, and the commands of its operator.
type office struct {
	*world
	node       *testcluster.Node
	admin      webtest.Caller
	dir, file  string
	keySetting []string // nil without a key
}

func newOffice(t *testing.T, hasKey bool) *office {
	o := &office{world: newWorld(t), dir: t.TempDir()}
	if hasKey {
		o.keySetting = o.newKey()
	}
	o.node = testcluster.Start(t, testcluster.Options{Set: append(o.server.Settings(), o.keySetting...)})
	o.admin = adminOf(t, o.node).Caller
	o.file, _ = chat.SendFile(t, o.node, o.admin.Token, "r", contract)
	return o
}

func (o *office) newKey() []string {
	name := filepath.Join(o.t.TempDir(), "key")
	o.run(0, "wrote", nil, "backup", "--new-key", name)
	return []string{"backup.key_file=" + name}
}

// run runs a command that must exit with code and print want, and returns its stdout.
func (o *office) run(code int, want string, set []string, args ...string) string {
	o.t.Helper()
	for _, setting := range set {
		args = append(args, "--set", setting)
	}
	var stdout, stderr strings.Builder
	got := cli.Program{Dial: sim.Dial}.Run(o.t.Context(), args, strings.NewReader(""), &stdout, &stderr)
	if got != code || !strings.Contains(stdout.String()+stderr.String(), want) {
		o.t.Fatalf("%q exits with %d, want %d and %q:\n%.500q\n%s", args, got, code, want, &stdout, &stderr)
	}
	return stdout.String()
}

func (o *office) backUp(code int, want string, args ...string) string {
	o.t.Helper()
	login := []string{"backup", "--server", "http://" + o.admin.Addr, "--token", o.admin.Token}
	return o.run(code, want, nil, append(login, args...)...)
}

func (o *office) save(name, content string) string {
	name = filepath.Join(o.dir, name)
	o.must(os.WriteFile(name, []byte(content), 0o600))
	return name
}

// backUpInAllForms returns the names of a whole backup, two streams, and the second backup of a series.
func (o *office) backUpInAllForms() []string {
	whole := filepath.Join(o.dir, "whole")
	o.backUp(0, "files  1, 1 copied\n", whole)
	o.backUp(0, "files  1\n", whole, "--force")
	o.backUp(0, "files  1, 1 copied\n", o.dir, "--keep=1")
	sim.Sleep(o.t, time.Second)
	o.backUp(0, "files  1\n", o.dir, "--keep=1")
	series, _ := filepath.Glob(o.dir + "/madang-*.backup")
	_, body := o.admin.Send(o.t, "GET /cluster/backup", "")
	return append(series, whole, o.save("piped", o.backUp(0, "", "-")), o.save("fetched", string(body)))
}

// restore restores a backup, and expects that a node with the settings serves the file.
func (o *office) restore(code int, want, name string, flags, set []string) {
	o.t.Helper()
	dir := o.t.TempDir()
	o.run(code, want, flags, "restore", name, "--dev", "--data-dir", dir, "--set", "node.name=one")
	n := testcluster.Start(o.t, testcluster.Options{Dir: dir, Set: set})
	defer n.Stop()
	if _, got := adminOf(o.t, n).Send(o.t, "GET /rooms/r/files/"+o.file, ""); string(got) != contract {
		o.t.Errorf("after the restore of %s with %q, the file is %q", name, flags, got)
	}
}

func TestEachFormOfBackupContainsTheBucket(t *testing.T) {
	for _, hasKey := range []bool{false, true} {
		sim.Always(t, func(t *testing.T) {
			o := newOffice(t, hasKey)
			names := o.backUpInAllForms()
			o.node.Stop()
			for _, name := range names {
				o.run(0, "files  1\nok\n", o.keySetting, "verify", name)
				o.restore(0, "restored", name, o.keySetting, nil)
			}
			emptyBucket := append(s3test.Start(t).Settings(), o.keySetting...)
			o.restore(0, "restored", names[0], emptyBucket, emptyBucket)
		})
	}
}

func TestNodeWithKeyEncryptsEachFormOfBackup(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		o := newOffice(t, true)
		names := o.backUpInAllForms()
		key, err := os.ReadFile(strings.TrimPrefix(o.keySetting[0], "backup.key_file="))
		o.must(err)
		identities, err := age.ParseIdentities(bytes.NewReader(key))
		o.must(err)
		o.must(filepath.WalkDir(o.dir, func(name string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() {
				return err
			}
			content, _ := os.ReadFile(name)
			_, afterFirstLine, _ := bytes.Cut(content, []byte("\n"))
			if _, err := age.Decrypt(bytes.NewReader(afterFirstLine), identities...); err != nil {
				t.Errorf("age cannot decrypt %s: %v", name, err)
			}
			return nil
		}))
		for _, name := range names {
			o.run(1, "set backup.key_file", nil, "verify", name)
			o.run(1, "does not have", o.newKey(), "restore", name, "--dev", "--data-dir", t.TempDir())
		}

		tables, _ := filepath.Glob(names[0] + ".files/store/*.sst")
		uploads, _ := filepath.Glob(names[1] + ".files/??/*")
		for i, damaged := range []string{tables[0], uploads[0], names[2]} {
			content, err := os.ReadFile(damaged)
			o.must(err)
			content[len(content)-20]++
			o.must(os.WriteFile(damaged, content, 0o600))
			o.run(1, "damaged", o.keySetting, "verify", names[i])
		}
	})
}

func TestClientReadsBackOnlyWhatItKnows(t *testing.T) {
	announced := func(isEncrypted bool) backup.Keys {
		var keys backup.Keys
		var line bytes.Buffer
		text, err := backup.NewKey()
		if err == nil && isEncrypted {
			keys, err = backup.ParseKeys([]byte(text))
		}
		if err == nil {
			err = keys.Announce(&line)
		}
		if err == nil {
			keys, _, err = backup.ReadAnnounced(&line)
		}
		if err != nil {
			t.Fatal(err)
		}
		return keys
	}
	plain, first, second := announced(false), announced(true), announced(true)
	for name, tt := range map[string]struct {
		writer, reader backup.Keys
		secret         string
		isAccepted     bool
	}{
		"the same key":   {first, first, "secret", true},
		"another secret": {first, first, "guess", false},
		"a new key":      {first, second, "secret", false},
		"the first key":  {plain, first, "secret", false},
		"no more key":    {first, plain, "secret", false},
	} {
		var stored bytes.Buffer
		w, err := tt.writer.Encrypt(&stored, []byte("secret"))
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.WriteString(w, contract)
		_ = w.Close()
		r := io.NewSectionReader(bytes.NewReader(stored.Bytes()), 0, int64(stored.Len()))
		if _, err := tt.reader.Decrypt(r, int64(len(contract)), []byte(tt.secret)); (err == nil) != tt.isAccepted {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Older releases left out the bucket, as --skip-files does.
func TestBackupWithoutTheBucketRestoresButIsNotOK(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		o := newOffice(t, false)
		name, bucket := o.save("old", o.backUp(0, "warning", "-", "--skip-files")), o.server.Settings()
		o.node.Stop()
		o.run(1, "is missing: file "+o.file, nil, "verify", name)
		o.restore(0, "restored", name, bucket, bucket)
		o.restore(1, "set files.s3.url", name, nil, bucket)
	})
}

func TestIncompleteBackupFailsAndOpensAnAlert(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		o := &office{world: newWorld(t), dir: t.TempDir()}
		o.keySetting = o.newKey()
		set := slices.Concat(o.server.Settings(), o.keySetting, []string{"alerts.backup_age=1m"})
		o.node = testcluster.Start(t, testcluster.Options{Set: set})
		o.admin = adminOf(t, o.node).Caller
		expectAlert := func(want bool) {
			t.Helper()
			sim.Sleep(t, 45*time.Second)
			if _, list := o.admin.Send(t, "GET /cluster/alerts", ""); strings.Contains(string(list), "backup_old") != want {
				t.Fatalf("want backup_old %v: %s", want, list)
			}
		}
		sim.Sleep(t, time.Minute)
		o.file, _ = chat.SendFile(t, o.node, o.admin.Token, "r", contract)
		expectAlert(true)

		o.server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			s3test.Fail(w, r, http.StatusNotFound, "NoSuchKey")
			return true
		})
		lost := "is missing: file " + o.file
		o.backUp(1, lost, o.dir+"/whole")
		for _, name := range []string{o.dir + "/whole", o.save("piped", o.backUp(1, lost, "-"))} {
			o.run(1, lost, o.keySetting, "verify", name)
		}
		expectAlert(true)

		o.server.Intercept(func(http.ResponseWriter, *http.Request) bool { return false })
		o.backUp(0, "1 copied", o.dir+"/whole", "--force")
		expectAlert(false)
		sim.Sleep(t, time.Minute)
		expectAlert(true)
	})
}

// FuzzOpenFile checks that no bytes crash a reader of keys or backups, and that none pass for an encrypted backup.
func FuzzOpenFile(f *testing.F) {
	key, err := backup.NewKey()
	if err != nil {
		f.Fatal(err)
	}
	for _, seed := range []string{
		key, "madangk1 age1\n", "madangb1\x00\x00\x00\x01x", "madangc1", "madangc2\nage-encryption.org/v1\n",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		keys, _ := backup.ParseKeys(data)
		_, _, _ = backup.ReadAnnounced(bytes.NewReader(data))
		_, _ = backup.CheckStream(bytes.NewReader(data))
		file, err := backup.OpenFile(io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data))), "", keys)
		if err != nil {
			return
		}
		defer file.Close()
		if bytes.HasPrefix(data, []byte("madangc2")) {
			t.Error("an encrypted backup opens without its key")
		}
	})
}
