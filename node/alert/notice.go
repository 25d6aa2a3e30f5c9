package alert

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/madang-chat/madang/internal/text"
)

// States of a notice.
const (
	firing   = "firing"
	resolved = "resolved"
	trial    = "test"
)

const maxLine = 1000 // bytes of a text before it is escaped

// notice is one message about an alert. Only mailed changes.
type notice struct {
	Alert
	id      string // the same in each attempt
	state   string
	at      time.Time
	cluster string
	sender  string // the node
	detail  string

	mailed []string // recipients who have it, or whom the server refuses for good; only the mailer uses it
}

func (m *Monitor) newNoticeLocked(state string, a Alert, detail string, now time.Time) *notice {
	cluster := cmp.Or(m.channels.settings.Cluster, strings.Join(m.members[:min(len(m.members), 3)], ","), m.cfg.Node)
	return &notice{Alert: a, id: rand.Text(), state: state, at: now, cluster: cluster, sender: m.cfg.Node, detail: detail}
}

// noticeLocked returns the notice of a change.
func (m *Monitor) noticeLocked(c change, now time.Time) *notice {
	if !c.isEnd {
		f := m.faults[c.subject]
		return m.newNoticeLocked(firing, f.alert(), f.detail, now)
	}
	a := m.records[c.recordKey].alert()
	a.Text = "The fault is over."
	if a.Name == NodeDown && !slices.Contains(m.members, a.Node) {
		a.Text = "The node was removed from the cluster."
	}
	return m.newNoticeLocked(resolved, a, "", now)
}

// title names the cluster, the fault and the node.
func (n *notice) title() string {
	where := "on " + n.Node
	if n.Node == "" {
		where = "seen by " + n.sender
	}
	return oneLine(fmt.Sprintf("[madang %s] %s: %s %s", n.cluster, n.state, n.Name, where))
}

// remedy returns the command for the operator, or "" if nothing is to do.
func (n *notice) remedy() string {
	if n.state != firing {
		return ""
	}
	return n.Remedy()
}

// body returns the notice as plain text, without its detail.
func (n *notice) body() string {
	body := oneLine(n.Text) + "\n\n"
	if remedy := n.remedy(); remedy != "" {
		body += "Run:\n\n    " + oneLine(remedy) + "\n\n"
	}
	return body + fmt.Sprintf("Since:   %s\nSent by: %s at %s\n", formatTime(n.Since), oneLine(n.sender), formatTime(n.at.UnixMilli()))
}

// oneLine shortens a text and escapes all that is not printable, so that it forges neither a header nor a line.
func oneLine(s string) string {
	var b strings.Builder
	for _, r := range text.FirstBytes(strings.ToValidUTF8(s, "?"), maxLine) {
		if unicode.IsPrint(r) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return b.String()
}

func formatTime(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05 MST") }
