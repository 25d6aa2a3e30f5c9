package app

import (
	"context"
	"crypto/sha256"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/node/config"
)

// fileCheck is the time between two readings of the files that the configuration names.
const fileCheck = 10 * time.Second

// fileHashes has the hashes of files by path. A file that cannot be read has the zero hash.
type fileHashes map[string][sha256.Size]byte

// hashReloadableFiles reads the files that a reload applies. Some keys keep the path of the start, and others take that
// of the newest configuration.
func hashReloadableFiles(atStart, newest *config.Config) fileHashes {
	hashes := fileHashes{}
	for _, c := range slices.Compact([]*config.Config{atStart, newest}) {
		for key, path := range c.InputFiles() {
			if slices.Contains(startKeys, key) {
				continue
			}
			hashes[path] = [sha256.Size]byte{}
			if content, err := os.ReadFile(path); err == nil {
				hashes[path] = sha256.Sum256(content)
			}
		}
	}
	return hashes
}

// startFileWatch applies changed keys, certificates and users without a signal, which Kubernetes and certbot do not
// send. The watch stops before all else, so no reload meets a part that has stopped.
func (a *App) startFileWatch() {
	ctx, cancel := context.WithCancel(a.ctx)
	var watching sync.WaitGroup
	var last fileHashes
	watching.Go(func() {
		clock.Every(ctx, fileCheck, func(context.Context) { last = a.reloadChangedFiles(last) })
	})
	a.onStop("file watch", func(context.Context) error {
		cancel()
		watching.Wait()
		return nil
	})
}

// reloadChangedFiles reloads the files if they have changed, and returns their hashes. It waits until they equal those
// of the last check, since half a users file would log users out. It does not read the configuration file.
func (a *App) reloadChangedFiles(last fileHashes) fileHashes {
	defer a.reloads.lock()()
	c := a.limited.Load()
	now := hashReloadableFiles(a.cfg, c)
	if maps.Equal(now, a.reloads.applied) || !maps.Equal(now, last) {
		return now
	}
	changed := slices.DeleteFunc(slices.Sorted(maps.Keys(now)), func(path string) bool {
		return now[path] == a.reloads.applied[path]
	})
	a.reloads.applied = now
	err := errors.Join(a.Reload(), a.ReloadHooks(c))
	a.reloads.lastOfFiles.Store(&err)
	if err != nil {
		a.log.Error("cannot use a changed file; the parts that failed keep their old settings",
			"files", strings.Join(changed, " "), "err", err, "alert", "reload_failed")
		return now
	}
	a.log.Info("changed files are loaded", "files", strings.Join(changed, " "))
	return now
}
