package api

import (
	"cmp"
	"encoding/hex"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/madang-chat/madang/chat/files"
	"github.com/madang-chat/madang/chat/files/picture"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
)

const (
	// filePolicy gives a file that is opened as a page an origin of its own, and no scripts. The rest lets the browser's viewer work.
	filePolicy = "sandbox; default-src 'none'; img-src 'self'; media-src 'self'; style-src 'unsafe-inline'; frame-ancestors 'none'"

	// A browser must not write a file to its disk, because nothing can remove it there when the login is revoked.
	// Some CDNs obey only private.
	fileCaching   = "private, no-store"
	avatarCaching = "private, max-age=86400"

	recheckInterval = time.Second // between checks of the reader's rights during a download
)

func (a *API) sendFile(r fileRequest, in *downloadParams, thumb bool) error {
	checked := clock.Now() // the login may end while the download waits
	done, err := a.admitDownload(r)
	if err != nil {
		return err
	}
	defer done()
	c, err := a.cfg.Files.Open(r.Context(), r.id, in.Room, in.ID, thumb)
	if err != nil {
		return err
	}
	defer c.Reader.Close()
	setFileHeaders(r.w.Header(), c, fileCaching, in.Download)
	return a.sendContent(r, c, func() error {
		if clock.Since(checked) < recheckInterval {
			return nil
		}
		checked = clock.Now()
		return cmp.Or(a.recheckLink(in), a.cfg.Files.Recheck(r.id, c))
	})
}

// recheckLink returns an error if a logout has ended the link of a download. The identity in a link names no token, so only the
// link shows the logout of one token. The link may expire during the download.
func (a *API) recheckLink(in *downloadParams) error {
	if in.Link == "" {
		return nil
	}
	if _, err := a.cfg.Files.Identify(in.Room, in.ID, in.Link); err != nil && rpc.ProblemFrom(err).Code != problem.TokenExpired {
		return err
	}
	return nil
}

func (a *API) sendAvatar(r fileRequest, in *avatarParams) error {
	done, err := a.admitDownload(r)
	if err != nil {
		return err
	}
	defer done()
	c, err := a.cfg.Files.OpenAvatar(r.Context(), in.Namespace, in.Room, in.ID)
	if err != nil {
		return err
	}
	defer c.Reader.Close()
	setFileHeaders(r.w.Header(), c, avatarCaching, false)
	return a.sendContent(r, c, r.Context().Err)
}

// setFileHeaders lets a browser show the types that cannot run a script, and only save all others.
func setFileHeaders(h http.Header, c *files.Content, caching string, isAttachment bool) {
	kind, disposition := c.Type, "inline"
	if !picture.Inline(kind) {
		kind, isAttachment = bytesType, true
	}
	if isAttachment {
		disposition = "attachment"
	}
	h.Set("Content-Type", kind)
	h.Set("Content-Disposition", disposition+filenameParams(c.Name))
	h.Set("Content-Security-Policy", filePolicy)
	h.Set("Cross-Origin-Resource-Policy", "cross-origin")
	h.Set("ETag", `"`+hex.EncodeToString(c.SHA256[:])+`"`)
	h.Set("Vary", "Origin") // also without an Origin, or a script would get the cached answer to an <img>
	h.Set("Cache-Control", caching)
	if exposed := h.Get("Access-Control-Expose-Headers"); exposed != "" {
		h.Set("Access-Control-Expose-Headers", exposed+", Accept-Ranges, Content-Disposition, Content-Range")
	}
}

// filenameParams returns a name as params of Content-Disposition (RFC 6266). curl reads only the form in ASCII.
func filenameParams(name string) string {
	ascii := strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' || strings.ContainsRune(`"\/%`, r) {
			return '_'
		}
		return r
	}, name)
	params := `; filename="` + cmp.Or(ascii, "file") + `"`
	if ascii != name {
		params += "; filename*=UTF-8''" + strings.ReplaceAll(url.QueryEscape(name), "+", "%20")
	}
	return params
}

// sendContent answers with the content, or with one range of it.
func (a *API) sendContent(r fileRequest, c *files.Content, check func() error) error {
	if strings.Contains(r.Header.Get("Range"), ",") { // each range could be a request to another node
		r.Header.Del("Range")
	}
	w := &contentWriter{download: a.budgets.beginDownload(r.w, check)}
	defer w.end()
	http.ServeContent(w, r.Request, "", time.Time{}, c.Reader)
	if w.refusal == 0 {
		return nil
	}
	securityHeaders(w.Header())
	w.Header().Del("Content-Disposition")
	w.Header().Del("ETag")
	switch w.refusal {
	case http.StatusRequestedRangeNotSatisfiable:
		return withStatus(problem.New(problem.BadPayload, "Range must lie within the %d bytes of the file.", c.Size), w.refusal)
	case http.StatusPreconditionFailed:
		return withStatus(problem.New(problem.Conflict, "The file does not have the ETag in If-Match."), w.refusal)
	}
	return problem.New(problem.NoQuorum, "The file cannot be read now; try again.").After(retryStart)
}

// contentWriter keeps the refusals of http.ServeContent from the client, since they are plain text.
type contentWriter struct {
	*download
	refusal int // its status
}

func (w *contentWriter) WriteHeader(status int) {
	if status >= http.StatusBadRequest {
		w.refusal = status
		return
	}
	w.download.WriteHeader(status)
}

func (w *contentWriter) Write(b []byte) (int, error) {
	if w.refusal != 0 {
		return len(b), nil
	}
	return w.download.Write(b)
}
