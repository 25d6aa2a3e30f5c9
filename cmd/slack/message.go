package slack

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/madang-chat/madang/chat/transfer"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// message has the fields of Slack's messages since 2015.
type message struct {
	Subtype     string   `json:"subtype"`
	TS          stamp    `json:"ts"`
	Thread      stamp    `json:"thread_ts"`
	Text        string   `json:"text"`
	User        string   `json:"user"`
	UserProfile profile  `json:"user_profile"`
	BotID       string   `json:"bot_id"`
	BotProfile  profile  `json:"bot_profile"`
	Username    string   `json:"username"`
	PinnedTo    []string `json:"pinned_to"`
	Files       []file   `json:"files"`
	File        *file    `json:"file"`
	Blocks      []block  `json:"blocks"`
	Comment     struct {
		User string `json:"user"`
	} `json:"comment"`
	Attachments []attachment `json:"attachments"`
	Reactions   []struct {
		Name  string   `json:"name"`
		Users []string `json:"users"`
		Count int      `json:"count"`
	} `json:"reactions"`
	Edited *struct{} `json:"edited"`
}

type file struct {
	ID        string `json:"id"`
	Name      string `json:"name"`
	Title     string `json:"title"`
	Permalink string `json:"permalink"`
	URL       string `json:"url_private"`
}

// isNotice reports whether Slack itself has written the message, or has only logged a change.
func (m *message) isNotice() bool {
	return strings.HasPrefix(m.Subtype, "channel_") || strings.HasPrefix(m.Subtype, "group_") || slices.Contains([]string{
		"message_changed", "message_deleted", "message_replied", "pinned_item", "unpinned_item", "bot_add", "bot_remove", "reminder_add",
	}, m.Subtype)
}

func joinLines(lines ...string) string {
	return strings.Join(slices.DeleteFunc(lines, func(l string) bool { return l == "" }), "\n")
}

func (c *Converter) writerOf(m *message) *User {
	name := cmp.Or(m.UserProfile.shownName(), m.BotProfile.Name, m.Username)
	return c.user(cmp.Or(m.User, m.Comment.User, m.BotID, "app"), name)
}

// convert returns the line of a message, and the paths of its files in the export.
func (c *Converter) convert(r *Room, dir string, m *message) (out *transfer.HistoryMessage, paths []string, err error) {
	from := c.writerOf(m)
	out = &transfer.HistoryMessage{
		ID: transfer.HistoryID(m.TS), TS: m.TS.milliseconds(), User: from.ID, Name: from.Name,
		InRoom: m.Subtype == "thread_broadcast",
		Pinned: slices.Contains(m.PinnedTo, r.listed.ID) || slices.Contains(r.listed.Pins, pin{m.TS}),
	}
	app := cleanName(cmp.Or(m.Username, m.BotProfile.Name), maxUserName)
	if m.User == "" && from.Deleted == "" {
		out.Name = cmp.Or(app, out.Name)
	}
	if app != "" && app != out.Name {
		c.Dropped["names of apps that wrote as a user"]++
	}
	if m.Edited != nil {
		c.Dropped["edit marks"]++
	}
	if m.Thread != m.TS {
		out.Thread = transfer.HistoryID(m.Thread)
	}
	out.Text, out.Mentions = c.textOf(m)
	for _, given := range m.Reactions {
		reaction := transfer.HistoryReaction{Emoji: text.FirstBytes(emojiOf(given.Name), envelope.MaxEmoji)}
		for _, id := range given.Users {
			if u := c.user(id, ""); u.Deleted == "" {
				reaction.Users = append(reaction.Users, u.ID)
			}
		}
		c.drop("reactions of unlisted or deleted users", max(given.Count, len(given.Users))-len(reaction.Users))
		out.Reactions = append(out.Reactions, reaction)
	}
	if m.Files == nil && m.File != nil && m.Subtype == "file_share" {
		m.Files = []file{*m.File}
	}
	for _, f := range m.Files {
		if found, err := c.attach(out, dir, f); err != nil {
			return nil, nil, err
		} else if found != "" {
			paths = append(paths, found)
		}
	}
	if fitted := fit(out.Text, c.Options.MaxMessage); fitted != out.Text {
		out.Text = fitted
		c.Options.Note(fmt.Sprintf("text cut to limits.message: %s, message %d", dir, m.TS))
	}
	return out, paths, nil
}

// fit returns as much of a text as its data can have in limit bytes; 0 = no limit.
func fit(s string, limit int) string {
	const frame, longestEscape = len(`{"text":""}`), len(`\u0000`)
	for limit > 0 && s != "" && longestEscape*len(s)+frame > limit {
		over := len(problem.AppendString(nil, s)) - len(`""`) + frame - limit
		if over <= 0 {
			break
		}
		s = text.FirstBytes(s, len(s)-min(len(s), 1+over/longestEscape))
	}
	return s
}

// attach adds a file to a message, and returns its path. A file that cannot be imported becomes a line of the text.
func (c *Converter) attach(to *transfer.HistoryMessage, dir string, f file) (string, error) {
	name := cmp.Or(cleanName(text.FirstBytes(cmp.Or(f.Name, f.Title), command.MaxFileName), command.MaxFileName), "file")
	found, size := c.findFile(dir, f)
	why := "file is only a link"
	switch o := &c.Options; {
	case found == "":
	case o.SkipsFiles:
		why = "file skipped"
	case size == 0 || o.MaxFile > 0 && size > o.MaxFile:
		why = "file is empty or above limits.file"
	case len(to.Files) == command.MaxFiles:
		why = "file is one too many for its message"
	default:
		sum := sha256.New()
		if err := c.copyFile(sum, found); err != nil {
			return "", err
		}
		to.Files = append(to.Files, transfer.HistoryFile{Name: name, Size: size, SHA256: hex.EncodeToString(sum.Sum(nil))})
		c.Bytes += size
		return found, nil
	}
	address, _, _ := strings.Cut(cmp.Or(f.Permalink, f.URL), "?") // the query has a token for all files of the export
	c.Options.Note(fmt.Sprintf("%s: %s, %s %s", why, dir, name, address))
	if address == "" || !strings.Contains(to.Text, address) {
		to.Text = joinLines(to.Text, strings.TrimSpace(name+" "+address))
	}
	return "", nil
}

// findFile looks where tools that complete an export put the files. Slack itself exports only links.
func (c *Converter) findFile(dir string, f file) (name string, size int64) {
	if f.ID == "" || strings.ContainsAny(f.ID, "/.") {
		return "", 0
	}
	places := []string{dir + "/attachments/" + f.ID + "-" + f.Name, dir + "/" + f.ID + "-" + f.Name}
	uploads, _ := fs.ReadDir(c.export, "__uploads/"+f.ID) // tools change the name
	for _, e := range uploads {
		if !strings.HasPrefix(e.Name(), ".") || e.Name() == f.Name {
			places = append(places, path.Join("__uploads", f.ID, e.Name()))
		}
	}
	for _, name := range places {
		if info, err := fs.Stat(c.export, name); err == nil && info.Mode().IsRegular() {
			return name, info.Size()
		}
	}
	return "", 0
}

func (c *Converter) copyFile(to io.Writer, name string) error {
	file, err := c.export.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := io.Copy(to, file); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}
