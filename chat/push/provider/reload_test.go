package provider_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/sim"
)

func TestReloadReadsAReplacedKeyFile(t *testing.T) {
	for name, start := range map[string]func(*testing.T) (r *rig, refusedKeyFile string){
		"fcm":  func(t *testing.T) (*rig, string) { r, _ := fcmRig(t); return r, pushtest.NewFCM(t).KeyFile },
		"apns": func(t *testing.T) (*rig, string) { r, _ := apnsRig(t); return r, pushtest.NewAPNs(t).KeyFile },
	} {
		sim.Run(t, name, func(t *testing.T) {
			r, refused := start(t)
			app := &r.config.Apps[0]
			accepted := app.KeyFile
			app.KeyFile = filepath.Join(t.TempDir(), "key")
			install := func(file string) {
				if err := os.Rename(file, app.KeyFile); err != nil {
					t.Fatal(err)
				}
			}
			install(refused)
			if r.reload().send(note()).Status == provider.Sent {
				t.Fatal("the service accepts the key of another account")
			}
			install(accepted)
			r.reload().deliver(note())
		})
	}
}
