package pushes

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/push/provider"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestSubscriptionsOutliveANewVAPIDKey(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, mock := newWorld(t)
		w.node = testcluster.Start(t, testcluster.Options{Set: mock.Set()})
		w.room("r", "bob")
		keys := ""
		for i := range 2 { // first the cluster's key is the old one, then that of the file
			var info struct {
				Key string `json:"vapid_key"`
			}
			if err := json.Unmarshal([]byte(w.call("bob", "GET /me/push", "")), &info); err != nil || info.Key == "" {
				t.Fatalf("no key: %v", err)
			}
			mock.RestrictTo(info.Key)
			keys = base64.RawURLEncoding.EncodeToString(provider.NewSecret()) + "\n" + keys
			w.node.ReloadWith(writeFile(t, fmt.Sprintf("push: {vapid_key_file: %q}\n", writeFile(t, keys))))
			w.say("r", "hello")
			if requests := w.take(time.Minute); len(requests) != 2 || len(mock.Pushes("bob")) != i+1 {
				t.Errorf("round %d: %d requests, %d pushes in all", i, len(requests), len(mock.Pushes("bob")))
			}
		}
	})
}
