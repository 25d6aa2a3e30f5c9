package calls

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/smtptest"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// outside has the services that the node calls.
type outside struct {
	url, mailServer string
	push            *pushtest.FCM
	isDown          atomic.Bool
	lastMail        atomic.Pointer[[]byte]

	mu     sync.Mutex
	events []raw
}

func startOutside(t *testing.T) *outside {
	mail := sim.MustListen(t, "127.0.0.1:0")
	t.Cleanup(func() { mail.Close() })
	o := &outside{push: pushtest.NewFCM(t), mailServer: mail.Addr().String()}
	o.url = sim.Server(t, o).URL
	go smtptest.Serve(mail, func(string) string { return "250" }, func(mail []byte) { o.lastMail.Store(&mail) })
	return o
}

func (o *outside) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != "/events" {
		return
	}
	body, err := io.ReadAll(r.Body)
	if err != nil || o.isDown.Load() {
		w.WriteHeader(http.StatusInternalServerError)
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.events = append(o.events, body)
}

func (o *outside) takeEvents() (events []raw) {
	o.mu.Lock()
	defer o.mu.Unlock()
	events, o.events = o.events, nil
	return events
}

func (s *story) backupDir() string { return filepath.Join(s.dir, "backup") }

// writeConfig writes the configuration for the data directory of that name, and returns its path.
func (s *story) writeConfig(name string) string {
	must(s.t, os.MkdirAll(s.backupDir(), 0o700))
	anyPort := object{"bind": "127.0.0.1:0"}
	keys := s.writeFile("service.keys", fmt.Sprintf("backend * send_as,users,rooms %064d", 0))
	return s.writeFile("madang.yaml", string(encode(object{
		"node": object{"name": "one", "data_dir": filepath.Join(s.dir, name)},
		"listeners": object{
			"mqtt": anyPort, "ops": anyPort,
			"web": object{"bind": "127.0.0.1:0", "advertise": "wss://chat.example.com/mqtt"},
		},
		"auth":    object{"admins": []string{"admin", "shop/admin"}, "service_keys_file": keys},
		"limits":  object{"disk_reserve": 0},
		"backup":  object{"url": s.backupDir()},
		"alerts":  object{"heartbeat_url": s.outside.url + "/heartbeat", "webhook": object{"allow_private": true}},
		"mail":    object{"server": s.outside.mailServer, "tls": "none", "from": "help@shop.example"},
		"support": []object{{"namespace": "shop", "origins": []string{"https://shop.example"}}},
		"push":    object{"providers": []object{s.pushProvider()}},
		"webhooks": []object{{
			"name": "backend", "url": s.outside.url + "/events", "allow_private": true,
			"secret_file": s.writeFile("hook.secret", "whsec_"+base64.StdEncoding.EncodeToString(make([]byte, 32))),
			"events":      []string{"message.*", "member.*", "room.*", "user.*", "feed.*", "user.unread"},
			"retries":     []string{"10s"}, "unread_after": "1m",
		}},
	})))
}

func (s *story) pushProvider() (keys object) {
	must(s.t, yaml.Unmarshal([]byte("{"+s.outside.push.Element("fcm")+"}"), &keys))
	return keys
}

// startNode starts the node. An election takes a random time, so the story continues at a fixed time after it.
func (s *story) startNode(name string) {
	resume := time.Now().Add(10 * time.Second)
	s.node = testcluster.Start(s.t, testcluster.Options{File: s.writeConfig(name), Dir: filepath.Join(s.dir, name)})
	s.wait(time.Until(resume))
}
