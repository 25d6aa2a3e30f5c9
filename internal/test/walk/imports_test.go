package walk

import (
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// chooseHistory imports a private room of another system, with one message and one member.
func chooseHistory(c *call) {
	c.chooseFreeRoom()
	if c.space().rooms[c.room] != nil && !c.oneIn(4) { // The shared names are mostly taken.
		c.room, c.params["room"] = "forum", "forum"
	}
	mark := c.newMark()
	c.written[mark] = text{audience: roomReaders, writer: c.space().accounts[c.user].owner, addressees: []string{c.user}}
	id, settings := c.newID(), object{"kind": "private", "managed": c.oneIn(2)}
	for _, line := range []object{
		{"madang": "history", "version": 1, "source": "forum:" + c.room, "room": settings},
		{"message": object{"id": id, "ts": time.Now().UnixMilli() - 1000, "user": c.user, "text": mark}},
		{"member": object{"user": c.user, "read": pick[any](c, nil, 0, id)}},
		{"end": object{}},
	} {
		c.body += encode(line) + "\n"
	}
	c.contentType = "application/x-ndjson"
}

func recordHistory(c *call) {
	recordInvitation(c)
	isManaged := headOf(c.body).child("room")["managed"] == true
	c.roomNamed(c.room).isManaged = isManaged
	if got := c.asOperator("GET /rooms/{room}", object{"room": c.room}); (got["managed"] == true) != isManaged {
		c.violate("an import ignores managed", "%s", encode(got))
	}
}

// workspace is a Slack workspace that changes between its exports. Its people have the user names of the walk.
type workspace struct {
	guest       string
	mergesUsers bool // the operator says that equal names are the same people
	channels    []*channel
	reports     string // It has the output of all imports.
}

type channel struct {
	id, name  string
	isPrivate bool
	members   []string
	messages  []object
}

func slackID(user string) string { return "U" + strings.ToUpper(user[:3]) }

// spareNames returns the names that imports give a person whose own name is in use. If the default name is in use too,
// the import reports the name that it has chosen.
func (w *workspace) spareNames(user string) []string {
	names := []string{"slack-" + strings.ToLower(slackID(user))}
	for _, found := range regexp.MustCompile(slackID(user)+` becomes ([\w-]+)`).FindAllStringSubmatch(w.reports, -1) {
		names = append(names, found[1])
	}
	return names
}

// changeWorkspace lets the people in Slack write, come and go, and change the kind of channels.
func (w *world) changeWorkspace() {
	if w.slack == nil {
		w.slack = &workspace{guest: pick(w, userNames...), mergesUsers: w.oneIn(2)}
		w.slack.channels = []*channel{{id: "C1", name: "blue"}, {id: "C2", name: "news"}}
	}
	for _, ch := range w.slack.channels {
		if ch.members == nil || w.oneIn(2) {
			ch.members, ch.isPrivate = w.someUsers(), w.oneIn(2)
		}
		for _, user := range ch.members[:min(2, len(ch.members))] {
			stamp := fmt.Sprintf("%d.000100", 1_700_000_000+w.newID())
			ch.messages = append(ch.messages, object{"type": "message", "user": slackID(user), "ts": stamp, "text": w.newMark()})
		}
	}
}

// exportWorkspace writes an export, and returns its directory.
func (w *world) exportWorkspace() string {
	files := map[string][]object{"channels.json": {}, "groups.json": {}}
	for _, user := range userNames {
		profile := object{"id": slackID(user), "name": user, "is_restricted": user == w.slack.guest}
		files["users.json"] = append(files["users.json"], profile)
	}
	for _, ch := range w.slack.channels {
		list, members := "channels.json", []string{}
		if ch.isPrivate {
			list = "groups.json"
		}
		for _, user := range ch.members {
			members = append(members, slackID(user))
		}
		files[list] = append(files[list], object{"id": ch.id, "name": ch.name, "members": members})
		files[ch.name+"/2023-11-14.json"] = append([]object{}, ch.messages...)
	}
	dir := w.t.TempDir()
	for name, content := range files {
		w.writeFile(dir, name, encode(content))
	}
	return dir
}

func (s scene) importFromSlack() {
	s.changeWorkspace()
	links := filepath.Join(s.t.TempDir(), "links.csv")
	output, isOK := s.command("import", "slack", s.exportWorkspace(), "--links", links,
		fmt.Sprint("--merge-users=", s.slack.mergesUsers),
		"--server", s.url(), "--token", s.operatorToken().secret)
	s.slack.reports += output
	wouldLose := s.space().retention.count == strictCount && strings.Contains(output, "the retention would delete")
	isFull := s.space().maxUsers > 0 && strings.Contains(output, "max_users")
	if !isOK && !wouldLose && !isFull {
		s.violate("an import fails", "%s", output)
	}
	for _, user := range userNames {
		profile := s.request(s.operatorToken().secret, "GET /users/{user}", object{"user": user})
		if profile.isOK() && profile.result()["deleted"] == nil && s.space().accounts[user].owner == 0 {
			// The configuration means another person with the admin's name.
			s.changeAccount(user, func(a *account) { a.isFromSlack = user != admin })
		}
	}
	for _, imported := range s.asOperator("GET /imports", nil).list("rooms") {
		for _, ch := range s.slack.channels {
			if strings.HasSuffix(imported.text("source"), ch.id) {
				s.recordChannel(ch, imported.text("room"))
			}
		}
	}
	if isOK {
		s.keepImportedLinks(links)
	}
	s.inspect()
}

// recordChannel adds the texts that an import has stored. A text that has ended stays ended.
func (s scene) recordChannel(ch *channel, name string) {
	s.note("  %s/%s is the channel %s of %v, private: %v", s.ns, name, ch.id, ch.members, ch.isPrivate)
	if s.space().rooms[name] == nil {
		s.roomNamed(name).isPublic = !ch.isPrivate
	}
	r, inSource := s.roomNamed(name), marksIn(ch.messages)
	for _, user := range ch.members {
		for _, spare := range s.slack.spareNames(user) {
			r.members[spare] = true
		}
		if s.slack.mergesUsers || s.space().accounts[user].isFromSlack {
			r.members[user] = true
		}
	}
	for _, m := range s.asOperator("GET /rooms/{room}/messages", object{"room": name, "limit": 200}).list("messages") {
		mark, user := m.child("data").text("text"), m.child("from").text("user")
		if _, isKnown := s.space().texts[mark]; slices.Contains(inSource, mark) && !isKnown {
			s.space().texts[mark] = text{
				audience: roomReaders, writer: s.space().accounts[user].owner, room: name, roomID: r.id, seq: m.number("seq"),
				isImported: true, isOld: true, isPrivateSource: ch.isPrivate,
			}
			r.messages = append(r.messages, message{seq: m.number("seq"), writer: user, isOld: true})
		}
	}
}

// keepImportedLinks gives each link to the person in Slack, who owns only an account that an import has created.
func (s scene) keepImportedLinks(file string) {
	content, err := os.ReadFile(file)
	s.must(err)
	rows, err := csv.NewReader(strings.NewReader(string(content))).ReadAll()
	s.must(err)
	for _, row := range rows[1:] {
		user, holder := row[0], person(s.newID())
		if s.space().accounts[user].isFromSlack || !slices.Contains(userNames, user) {
			holder = s.ownerOf(user)
			isGuest := user == s.slack.guest || slices.Contains(s.slack.spareNames(s.slack.guest), user)
			s.changeAccount(user, func(a *account) { a.isSlackGuest = isGuest })
		}
		_, secret, _ := strings.Cut(row[3], "#password=")
		s.endPasswordLinks(user)
		s.keep(item{kind: passwordLink, secret: secret, user: user, holder: holder})
	}
}
