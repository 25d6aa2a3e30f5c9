//go:build linux

package chatload

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
)

const (
	atHost       = "@localhost"
	atConference = "@conference.localhost"
	streamHeader = "<stream:stream to='localhost' version='1.0' xmlns='jabber:client' " +
		"xmlns:stream='http://etherx.jabber.org/streams'>"
)

// xmppClient speaks XMPP (RFC 6120) with the host localhost. A group is a multi-user chat (XEP-0045), and history
// comes from the message archive (XEP-0313). Stream management (XEP-0198) acknowledges deliveries and direct messages.
// The echo of a group acknowledges a message to that group.
type xmppClient struct {
	*conn
	received int    // stanzas; only the reader uses it
	page     []byte // results of the running query; only the reader uses it

	mu      sync.Mutex
	sent    int              // stanzas
	unacked map[int]*message // direct messages, by the number of their stanza
}

// GreetXMPP returns nil if the XMPP server at a port of 127.0.0.1 offers a login.
func GreetXMPP(ctx context.Context, port int) error {
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return err
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { socket.Close() })()
	return negotiate(socket, bufio.NewReader(socket), streamHeader, "PLAIN")
}

// negotiate sends a step of the login, and checks that the response contains want.
func negotiate(out io.Writer, in *bufio.Reader, request, want string) error {
	if _, err := io.WriteString(out, request); err != nil {
		return err
	}
	response, err := readElement(in)
	if err == nil && !contains(response, want) {
		return fmt.Errorf("the server refused the login: %s", response)
	}
	return err
}

func dialXMPP(ctx context.Context, r *run, u *user) (client, error) {
	conn, err := connect(ctx, r, u)
	if err != nil {
		return nil, err
	}
	login := base64.StdEncoding.EncodeToString([]byte("\x00" + u.name + "\x00" + Password))
	for _, step := range []struct{ request, want string }{
		{streamHeader, "PLAIN"},
		{"<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>" + login + "</auth>", "<success"},
		{streamHeader, "<bind"},
		{"<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>r</resource></bind></iq>", "<jid>"},
		{"<enable xmlns='urn:xmpp:sm:3'/>", "<enabled"},
	} {
		if err := negotiate(conn.socket, conn.in, step.request, step.want); err != nil {
			return nil, err
		}
	}
	c := &xmppClient{conn: conn, unacked: map[int]*message{}}
	c.startReader(ctx, c.read)
	_, err = c.request(ctx, "<presence id='call'/>")
	return c, err
}

// readElement returns the next child of the stream. It relies on the server to escape ">" in texts and attributes.
func readElement(in *bufio.Reader) (element []byte, err error) {
	for depth := 0; ; {
		part, err := in.ReadBytes('>')
		if err != nil {
			return nil, err
		}
		start := bytes.LastIndexByte(part, '<')
		if start < 0 {
			return nil, fmt.Errorf("the server sent a > outside a tag: %q", part)
		}
		switch tag := part[start:]; {
		case tag[1] == '?' || contains(tag, "stream:stream"):
			continue
		case tag[1] == '/':
			depth--
		case tag[len(tag)-2] != '/':
			depth++
		}
		element = append(element, part...)
		if depth <= 0 {
			return bytes.TrimSpace(element), nil
		}
	}
}

func (c *xmppClient) read() (response []byte, err error) {
	element, err := readElement(c.in)
	if err != nil {
		return nil, err
	}
	tag, _, _ := bytes.Cut(element, []byte(">"))
	switch {
	case contains(tag, "<r "):
		_, err := fmt.Fprintf(c.socket, "<a xmlns='urn:xmpp:sm:3' h='%d'/>", c.received)
		return nil, err
	case contains(tag, "<a "):
		return nil, c.recordAcks(tag)
	}
	c.received++
	switch {
	case contains(tag, "type='error'") || contains(tag, "stream:error"):
		return nil, fmt.Errorf("the server sent the error %s", element)
	case contains(tag, "id='call'") || contains(element, "<subject"): // the subject of a group completes a join
		response, c.page = append(c.page, element...), nil
	case contains(element, "<forwarded"):
		c.page = append(c.page, element...)
	case contains(element, "<body"):
		echo := c.run.ledger.recordDelivery(c.user, strings.Join(textsOfXML(element), ""))
		if echo != nil && !echo.room.isDirect {
			c.run.ledger.recordAck(echo)
		}
	}
	return response, nil
}

func textsOfXML(b []byte) []string { return between(b, "<body>", "</body>") }

// recordAcks records the direct messages that an acknowledgement of stream management covers.
func (c *xmppClient) recordAcks(tag []byte) error {
	handled, err := strconv.Atoi(strings.Join(between(tag, " h='", "'"), ""))
	if err != nil {
		return fmt.Errorf("the server sent an acknowledgement without a count: %s", tag)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for number, m := range c.unacked {
		if number <= handled {
			c.run.ledger.recordAck(m)
			delete(c.unacked, number)
		}
	}
	return nil
}

// write sends a stanza. If direct is not nil, it also asks the server to acknowledge that message.
func (c *xmppClient) write(stanza string, direct *message) error {
	c.mu.Lock()
	c.sent++
	if direct != nil {
		c.unacked[c.sent] = direct
		stanza += "<r xmlns='urn:xmpp:sm:3'/>"
	}
	c.mu.Unlock()
	_, err := io.WriteString(c.socket, stanza)
	return err
}

func (c *xmppClient) request(ctx context.Context, stanza string) ([]byte, error) {
	if err := c.write(stanza, nil); err != nil {
		return nil, err
	}
	return c.awaitResponse(ctx)
}

func (c *xmppClient) query(ctx context.Context, to, namespace, content string) ([]byte, error) {
	const stanza = "<iq type='set' id='call' to='%s'><query xmlns='%s'>%s</query></iq>"
	return c.request(ctx, fmt.Sprintf(stanza, to, namespace, content))
}

// join enters a group. The first join creates it.
func (c *xmppClient) join(ctx context.Context, group *room) error {
	const stanza = "<presence to='%s/%s'>" +
		"<x xmlns='http://jabber.org/protocol/muc'><history maxstanzas='0'/></x></presence>"
	_, err := c.request(ctx, fmt.Sprintf(stanza, group.name+atConference, c.user.name))
	return err
}

func (c *xmppClient) create(ctx context.Context, group *room) error {
	if err := c.join(ctx, group); err != nil {
		return err
	}
	var items strings.Builder
	for _, u := range group.members[1:] {
		fmt.Fprintf(&items, "<item affiliation='member' jid='%s'/>", u.name+atHost)
	}
	_, err := c.query(ctx, group.name+atConference, "http://jabber.org/protocol/muc#admin", items.String())
	return err
}

func (c *xmppClient) listen(ctx context.Context) error {
	for _, r := range c.user.rooms {
		if r.isDirect || r.members[0] == c.user { // create has joined the user's own groups
			continue
		}
		if err := c.join(ctx, r); err != nil {
			return err
		}
	}
	return nil
}

func (c *xmppClient) send(m *message) error {
	const stanza = "<message type='%s' to='%s' id='%s'><body>%s</body></message>"
	if m.room.isDirect {
		return c.write(fmt.Sprintf(stanza, "chat", m.room.other(c.user).name+atHost, m.cid, m.text), m)
	}
	return c.write(fmt.Sprintf(stanza, "groupchat", m.room.name+atConference, m.cid, m.text), nil)
}

func (c *xmppClient) history(ctx context.Context, r *room) ([]string, error) {
	archive, filter := r.name+atConference, ""
	if r.isDirect {
		archive = c.user.name + atHost
		filter = "<x xmlns='jabber:x:data' type='submit'>" +
			"<field var='FORM_TYPE' type='hidden'><value>urn:xmpp:mam:2</value></field>" +
			"<field var='with'><value>" + r.other(c.user).name + atHost + "</value></field></x>"
	}
	newest := fmt.Sprintf("<set xmlns='http://jabber.org/protocol/rsm'><max>%d</max><before/></set>", historyPage)
	page, err := c.query(ctx, archive, "urn:xmpp:mam:2", filter+newest)
	return textsOfXML(page), err
}
