package api

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"

	"github.com/madang-chat/madang/chat/cdn"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/internal/accept"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
)

// cacheable lets shared caches keep a response for a second, and serve it for one more while they fetch the next.
// Browsers obey that second too, but poll less often. Without stale-if-error=0, CloudFront would serve its last copy
// for as long as the nodes are down.
const cacheable = "public, max-age=0, s-maxage=1, stale-while-revalidate=1, stale-if-error=0"

// readHeader has another value in each response of the node, so a viewer can tell whether a proxy caches.
const readHeader = "Madang-Read"

// recentRoom returns the room of a request for a cacheable response, or "".
func recentRoom(r *http.Request) (room string, isFirst bool) {
	rest, isRoom := strings.CutPrefix(r.URL.Path, Base+"/rooms/")
	room, rest, _ = strings.Cut(rest, "/")
	isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
	if !isRoom || !isRead || (rest != "recent" && rest != "recent/first") {
		return "", false
	}
	if !topic.ValidRoom(room) || !topic.MayName(room) { // A cache may store this path as that of another room.
		return "", false
	}
	return room, rest == "recent/first"
}

// serveRecent bypasses all other handling of a request, because no header, token or query may change what a cache
// stores for everybody. Only Accept-Encoding has an effect.
func (a *API) serveRecent(w http.ResponseWriter, r *http.Request, room string, isFirst bool) {
	h := w.Header()
	securityHeaders(h)
	h.Set("Access-Control-Allow-Origin", "*")
	h.Set("Access-Control-Expose-Headers", readHeader+", Age") // A cache adds Age, by which a viewer detects a stale copy.
	h.Set("Cross-Origin-Resource-Policy", "cross-origin")
	ctx, cancel := context.WithTimeout(r.Context(), a.cfg.ReadyWait)
	defer cancel()
	select {
	case <-a.cfg.Ready.Ready():
	default: // A proxy should try another node instead of waiting.
		writeProblem(w, problem.New(problem.NoQuorum, "This node is starting; try again.").After(retryStart))
		return
	}
	response, err := a.cfg.CDN.Read(ctx, room, isFirst)
	var body []byte
	switch {
	case err != nil:
	case accept.Encoding(r.Header.Get("Accept-Encoding"), "gzip"):
		body = response.Gzip
		h.Set("Content-Encoding", "gzip")
	default:
		body, err = rpc.Encode(response.Recent)
	}
	if err == nil || errors.Is(err, cdn.ErrNotPublic) {
		h.Set("Cache-Control", cacheable)
		h.Set(readHeader, strconv.FormatUint(uint64(rand.Uint32()), 36)) //nolint:gosec // not a secret
	}
	if err != nil {
		writeProblem(w, rpc.ProblemFrom(err))
		return
	}
	h.Set("Content-Type", "application/json")
	h.Set("Content-Length", strconv.Itoa(len(body)))
	h.Set("Vary", "Accept-Encoding")
	_, _ = w.Write(body) // ignore an error: the client is gone
}
