package faultsearch

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/config"
)

const roomPath = "/rooms/lobby"

// wholeNode is a node with its store and its listeners. Its client uses the lobby over HTTP.
type wholeNode struct {
	*app.App
	p     *process
	token atomic.Pointer[string]
}

func openWhole(p *process) (node, error) {
	set := []string{
		"node.name=" + p.name, "node.data_dir=" + dataDir, "limits.disk_reserve=0", "cluster.secret_file=" + p.w.secretFile,
		"listeners.mqtt.bind=127.0.0.1:0", "listeners.web.bind=127.0.0.1:0", "listeners.ops.bind=127.0.0.1:0",
		"cluster.bind=" + p.address, "cluster.join=" + strings.Join(p.w.seedAddresses(), ","),
		fmt.Sprint("cluster.bootstrap_expect=", p.w.voters),
		fmt.Sprint("cluster.snapshot_threshold=", p.w.keptLog), fmt.Sprint("cluster.trailing_logs=", p.w.keptLog),
	}
	if p.host == p.w.hosts[0] {
		set = append(set, "rooms.retention.count=1")
	}
	if p.isReplica {
		set = append(set, "node.role=replica")
	}
	c, err := config.Load(config.Options{Dev: true, Set: set})
	if err != nil {
		return nil, err
	}
	c.Push.Contact, c.Support = "", nil
	files := p.files()
	o := app.Options{
		Logger: slog.New(nodeLog{p: p}), Version: "test", ShortLog: true, LazyRoutes: true, WeakHashes: true,
		Listen: p.listen, Dial: p.dial, FS: files, Disk: raftDisk{vfsdisk.New(files)}, Clock: p.now,
	}
	o.Pictures.InProcess = true
	a, err := app.New(c, o)
	if err != nil {
		return nil, err
	}
	a.Start()
	return &wholeNode{App: a, p: p}, nil
}

func (n *wholeNode) raft() *cluster.Node { return n.Node() }

// request returns the body of a successful response. The caller closes it.
func (n *wholeNode) request(ctx context.Context, method, url, body string) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	if token := n.token.Load(); token != nil {
		req.Header.Set("Authorization", "Bearer "+*token)
	}
	resp, err := webtest.Client.Do(req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode < http.StatusMultipleChoices {
		return resp.Body, nil
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusUnauthorized { // A step of the clock can end a login.
		n.token.Store(nil)
	}
	problem, _ := io.ReadAll(resp.Body)
	return nil, fmt.Errorf("%s %s: %s", method, url, problem)
}

func (n *wholeNode) url(path string) string { return "http://" + n.Addr("web") + "/api/v1" + path }

// call makes a call of the API, after a login if the client has no token.
func (n *wholeNode) call(ctx context.Context, method, path, body string, result any) error {
	const loginPath = "/auth/login"
	if n.token.Load() == nil && path != loginPath {
		var login struct{ Token string }
		user := fmt.Sprintf(`{"user":"user%d","password":"x"}`, n.p.w.sent.Add(1))
		if err := n.call(ctx, http.MethodPost, loginPath, user, &login); err != nil {
			return err
		}
		n.token.Store(&login.Token)
	}
	response, err := n.request(ctx, method, n.url(path), body)
	if err != nil {
		return err
	}
	defer response.Close()
	return json.NewDecoder(response).Decode(result)
}

func (n *wholeNode) write(ctx context.Context, text string) (int, error) {
	var sent struct{ Seq int }
	err := n.call(ctx, http.MethodPost, roomPath+"/messages", fmt.Sprintf(`{"data":{"text":%q}}`, text), &sent)
	return sent.Seq, err
}

func (n *wholeNode) history(query string) ([]chat.Entry, error) {
	ctx, cancel := context.WithTimeout(n.p.ctx, callTime)
	defer cancel()
	var page struct{ Messages []chat.Entry }
	err := n.call(ctx, http.MethodGet, roomPath+"/messages?view=log&"+query, "", &page)
	return page.Messages, err
}

func (n *wholeNode) messages() (texts []string, err error) {
	for before := uint64(math.MaxInt32); ; {
		page, err := n.history(fmt.Sprint("limit=1000&before=", before))
		if err != nil || len(page) == 0 {
			slices.Reverse(texts)
			return texts, err
		}
		for i := range slices.Backward(page) {
			texts, before = append(texts, strings.TrimRight(page[i].Text(), padding)), page[i].Seq
		}
	}
}

// checkStrongRead checks that a strong read has each message that a client had seen before it.
func (n *wholeNode) checkStrongRead() {
	w, newest := n.p.w, 0
	before := w.observe(0)
	page, err := n.history("limit=1&consistency=strong")
	if err != nil || n.p.hasEnded() {
		return
	}
	if len(page) > 0 {
		newest = int(page[0].Seq)
	}
	if newest < before {
		w.violatef("a strong read at %s ends with message %d, but a client had seen %d", n.p, newest, before)
	}
	w.observe(newest)
}

// checkService checks that the node fails /readyz?leader, or takes a write and delivers it.
func (n *wholeNode) checkService() {
	probe, err := n.request(n.p.ctx, http.MethodGet, "http://"+n.Addr("ops")+"/readyz?leader", "")
	if err != nil {
		n.p.w.notef("%s fails its probe: %v", n.p, err)
		return
	}
	_ = probe.Close()
	n.p.w.notef("%s passes its probe", n.p)
	if err := n.echo(); err != nil && !n.p.hasEnded() {
		n.p.w.violatef("%s passes /readyz?leader, but has no service: %v", n.p, err)
	}
}

// echo publishes a message over MQTT, and waits for its delivery.
func (n *wholeNode) echo() error {
	name := "echo-" + n.p.name
	options := mqtttest.Options{User: name, ClientID: name, Hears: callTime}
	c, err := mqtttest.TryDial(n.p.w.t, mqtttest.Addresses{MQTT: n.Addr("mqtt")}, options)
	if err != nil {
		return err
	}
	defer c.Cut()
	if err := c.SendSubscribe(chat.MsgFilter(name)); err != nil {
		return err
	}
	if _, err := c.TryPublish(mqtttest.Message(chat.SendTopic(name), "echo", 1)); err != nil {
		return err
	}
	_, err = c.TryNext()
	return err
}
