//go:build real && linux

package load

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/porttest"
)

// centrifugoConfig is for Centrifugo 6. It enables TLS, anonymous viewers and a history in memory. With -deflate it
// also enables compression, and the cache that compresses a message once for all viewers. All other settings keep their
// defaults, except for the usage statistics, which would go to the internet.
const centrifugoConfig = `
http_server: {address: %s, port: %s, tls: {enabled: true, cert_pem: %q, key_pem: %q}}
http_api: {key: %q}
websocket: {compression: %t, compression_prepared_message_size: 1048576}
client: {allow_anonymous_connect_without_token: true}
channel:
  without_namespace:
    allow_subscribe_for_client: true
    allow_subscribe_for_anonymous: true
    allow_history_for_client: true
    allow_history_for_anonymous: true
    history_size: 300
    history_ttl: 1h
log: {level: error}
usage_stats: {disabled: true}
`

// startCentrifugo starts the binary that -centrifugo names.
func (r *run) startCentrifugo() *channelServer {
	if r.via != "wss" {
		r.t.Fatalf("cannot run Centrifugo with -via %s; use wss", r.via)
	}
	addr, dir := porttest.Free(r.t), r.t.TempDir()
	host, port, _ := net.SplitHostPort(addr)
	cert, key := certtest.New(r.t).IssueUntil(r.t, filepath.Join(dir, "localhost.pem"), time.Now().AddDate(0, 3, 0))
	config := filepath.Join(dir, "config.yaml")
	r.check(os.WriteFile(config, fmt.Appendf(nil, centrifugoConfig, host, port, cert, key, secret, r.deflates), 0o600))
	cmd := exec.CommandContext(r.ctx, r.centrifugo, "--config", config)
	cmd.Env, cmd.Stdout, cmd.Stderr = []string{"GOMEMLIMIT=" + r.goMemory}, r.t.Output(), r.t.Output()
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	r.check(cmd.Start())
	r.background.Go(func() { _ = cmd.Wait() }) // The end of the run kills it.
	r.await("the port of Centrifugo", func() bool {
		conn, err := tls.Dial("tcp", addr, &tls.Config{InsecureSkipVerify: true})
		return err == nil && conn.Close() == nil
	})

	viewers := r.newCrowd("audience", "guest")
	viewers.routes, viewers.path = []string{addr}, "/connection/websocket"
	client := &http.Client{Timeout: time.Minute, Transport: &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, MaxIdleConnsPerHost: 1000,
	}}
	post := func(writer int, text string) {
		// The data has the fields that a page needs to draw the row, as a message of Madang does.
		body := fmt.Sprintf(`{"channel":%q,"data":{"ts":%d,"user":%q,"name":"Person %d","text":%q}}`,
			liveRoom, time.Now().UnixMilli(), name(writer), writer, text)
		if err := publishToCentrifugo(r.ctx, client, addr, body); err != nil && r.ctx.Err() == nil {
			viewers.note("wrong", err.Error())
		}
	}
	return &channelServer{pid: cmd.Process.Pid, viewers: viewers, post: post, watch: watchCentrifugo}
}

func publishToCentrifugo(ctx context.Context, client *http.Client, addr, body string) error {
	request, _ := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+addr+"/api/publish", strings.NewReader(body))
	request.Header = http.Header{"X-Api-Key": {secret}, "Content-Type": {"application/json"}}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	result, err := io.ReadAll(response.Body)
	if err == nil && !bytes.Contains(result, []byte(`"result"`)) {
		return fmt.Errorf("publish: %s %s", response.Status, result)
	}
	return err
}

// watchCentrifugo speaks the JSON form of the client protocol, in which a frame contains one reply on each line.
func watchCentrifugo(p *phone, onPage func(), onMessage func(body []byte)) {
	ctx, cancel := context.WithTimeout(p.ctx, connectTimeout)
	defer cancel()
	var socket *webSocket
	var frame []byte
	w, err := p.dial(ctx, p.routes[0], func(w *wire) (err error) {
		socket = w.out.(*webSocket)
		fmt.Fprint(socket, `{"id":1,"connect":{}}`)
		frame, err = socket.nextFrame(frame)
		return err
	})
	if err != nil {
		p.noteFailure(err)
		return
	}
	defer w.close()
	defer context.AfterFunc(p.ctx, w.close)()
	fmt.Fprintf(socket, `{"id":2,"subscribe":{"channel":%q}}`+"\n"+
		`{"id":3,"history":{"channel":%[1]q,"limit":%d,"reverse":true}}`, liveRoom, livePage)
	for ; err == nil; frame, err = socket.nextFrame(frame) {
		for reply := range bytes.SplitSeq(frame, []byte("\n")) {
			switch {
			case bytes.HasPrefix(reply, []byte(`{"push":`)):
				onMessage(reply)
			case bytes.Count(reply, []byte(textPrefix)) == livePage:
				onPage()
				socket.skipsData = !p.inflatesAll()
			case string(reply) == "{}": // a ping, which the pong repeats
				fmt.Fprint(socket, "{}")
			case bytes.Contains(reply, []byte(`"error":`)):
				p.crowd.note("wrong", string(reply))
			}
		}
	}
}
