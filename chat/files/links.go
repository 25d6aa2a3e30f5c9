package files

import (
	"context"
	"net/url"
	"time"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
)

const (
	// LinkParam is the param of the query that has the signature of a link.
	LinkParam = "link"

	maxLinks = 100
	// guestLinkTime is the expiry that guests get. Their addresses have none, but clients need not know that.
	guestLinkTime = 24 * time.Hour
)

// FileLinksInput are the params of Links.
type FileLinksInput struct {
	Room string   `json:"room" doc:"id of the room"`
	IDs  []string `json:"ids" nullable:"false" doc:"ids of up to 100 files"`
}

// FileLink has the addresses of one file.
type FileLink struct {
	URL   string `json:"url" doc:"path of the content, on any node"`
	Thumb string `json:"thumb,omitempty" doc:"path of the preview; absent if the file has no preview"`
}

// FileLinks is the answer of Links.
type FileLinks struct {
	Links   map[string]FileLink `json:"links" doc:"by id; files that you cannot read are absent"`
	Expires int64               `json:"expires" doc:"when the links expire, in ms since the epoch"`
}

// Links returns addresses with which a browser gets files without a token.
func (s *Service) Links(ctx context.Context, id auth.Identity, in FileLinksInput) (FileLinks, error) {
	if len(in.IDs) > maxLinks {
		return FileLinks{}, problem.New(problem.BadPayload, "ids must be a list of at most %d files.", maxLinks)
	}
	out, err := s.links(id, in)
	if (err != nil || len(out.Links) < len(in.IDs)) && s.catchUp(ctx) { // see confirm
		return s.links(id, in)
	}
	return out, err
}

func (s *Service) links(id auth.Identity, in FileLinksInput) (FileLinks, error) {
	v, err := s.viewOf(id, in.Room)
	if err != nil {
		return FileLinks{}, err
	}
	var sign func(string) string
	expires := clock.Now().Add(guestLinkTime)
	if !id.Guest {
		if sign, expires, err = s.cfg.Signer.Links(id); err != nil {
			return FileLinks{}, rpc.ProblemFrom(err)
		}
	}
	out := FileLinks{Links: map[string]FileLink{}, Expires: expires.UnixMilli()}
	for _, file := range in.IDs {
		f, err := s.find(v, file)
		if err != nil {
			if rpc.ProblemFrom(err).Code != problem.NotFound {
				return FileLinks{}, err
			}
			continue
		}
		path, query := s.cfg.Base+"/rooms/"+url.PathEscape(in.Room)+"/files/"+file, ""
		if sign != nil {
			query = "?" + LinkParam + "=" + sign(resourceOf(in.Room, file))
		}
		link := FileLink{URL: path + query}
		if f.Thumb != nil {
			link.Thumb = path + "/thumb" + query
		}
		out.Links[file] = link
	}
	return out, nil
}

// resourceOf names a file in a link. The namespace is that of the link's user.
func resourceOf(room, file string) string { return room + "/" + file }

// Identify returns the identity in a link to a file.
func (s *Service) Identify(room, file, link string) (auth.Identity, error) {
	return s.cfg.Signer.VerifyLink(resourceOf(room, file), link)
}
