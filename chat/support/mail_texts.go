package support

import (
	"cmp"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/madang-chat/madang/chat/markdown"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/current"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// This file writes the mails. None has a word of the visitor: no name, quote or address of a page.

const maxSubject = 150 // characters

// mailTexts has the texts by language and key. {0} is the name of the desk.
var mailTexts = map[string]map[string]string{
	"en": {
		"subject": "{0} has answered you", "open": "Read the conversation and reply:", "attachment": "(with an attachment)",
		"unsubscribe": "Somebody left this address in our chat. To get no more of these mails:",
		"waiting":     "A visitor of {0} is waiting",
		"card":        "(a message that only the chat can show in full)",
		"interrupted": "(this answer was interrupted)",
		"codeSubject": "Confirm your address for {0}",
		"code": "To get our answers at this address, enter this code in the chat. " +
			"If you did not ask for it, ignore this mail.",
	},
	"ko": {
		"subject": "{0}에서 답변이 도착했습니다", "open": "대화를 확인하고 답장하려면:", "attachment": "(첨부 파일이 있습니다)",
		"unsubscribe": "채팅 상담에 남겨진 주소로 보내는 메일입니다. 더 이상 받지 않으려면:",
		"waiting":     "{0}에 상담을 기다리는 고객이 있습니다",
		"card":        "(전체 내용은 채팅에서 확인할 수 있습니다)",
		"interrupted": "(답변이 중단되었습니다)",
		"codeSubject": "{0} 이메일 주소 확인",
		"code":        "이 주소로 답변을 받으려면 채팅에 아래 코드를 입력해 주세요. 요청하지 않으셨다면 이 메일을 무시하셔도 됩니다.",
	},
}

// mailText returns one line of a mail. The desk's own text comes first, and English last.
func (c *mailCheck) mailText(s *Settings, language, key string) string {
	primary, _, _ := strings.Cut(language, "-")
	own := func(language string) string {
		line, _ := s.Texts[language]["mail."+key].(string)
		return line
	}
	line := cmp.Or(own(language), own(primary), mailTexts[primary][key], own("en"), mailTexts["en"][key])
	return strings.Join(strings.Fields(strings.ReplaceAll(line, "{0}", cmp.Or(s.Name, c.Desk.Namespace))), " ")
}

// languageCode is too short to carry a visitor's text into a mail.
var languageCode = regexp.MustCompile(`^[a-z]{2,3}$`)

// panelURL returns the address of the panel in the language of a mail.
func (c *mailCheck) panelURL(s *Settings, language string) string {
	address := c.Mailer.PagesURL + "/support/panel/?desk=" + c.Desk.Namespace
	if s.Texts[language] != nil {
		return address + "&lang=" + url.QueryEscape(language)
	}
	if primary, _, _ := strings.Cut(language, "-"); languageCode.MatchString(primary) {
		return address + "&lang=" + primary
	}
	return address
}

// composeAnswers returns the body of a mail with answers.
func (c *mailCheck) composeAnswers(s *Settings, to Contact, answers []*storage.Entry) (string, error) {
	line := func(key string) string { return c.mailText(s, to.Language, key) }
	var body strings.Builder
	for _, e := range answers {
		m, err := current.Read(c.Store, nil, c.room.Key, e)
		if err != nil {
			return "", err
		}
		said := markdown.Plain(m.Text())
		if e.Type != "text" { // only the site can draw it
			said = strings.TrimSpace(fieldOf[string](m.JSON(), "data", "title") + "\n" + m.Text())
			said = strings.TrimSpace(said + "\n" + line("card"))
		}
		if m.End() == command.StreamInterrupted {
			said += "\n" + line("interrupted")
		}
		if text.Member(e.JSON, "files") != nil {
			said = strings.TrimSpace(said + "\n" + line("attachment"))
		}
		name := c.staff.operators[e.User]
		if name == "" || access.RevealsLogin(name, e.User) {
			name = cmp.Or(s.Name, c.Desk.Namespace)
		}
		fmt.Fprintf(&body, "%s:\n%s\n\n", name, said)
	}
	link, err := c.conversationURL(c.panelURL(s, to.Language))
	if err != nil {
		return "", err
	}
	if link != "" {
		fmt.Fprintf(&body, "%s\n%s\n\n", line("open"), link)
	}
	return body.String(), nil
}

// visitorMail adds what each mail to a visitor has: the link to unsubscribe, and the address for replies.
func (c *mailCheck) visitorMail(s *Settings, to Contact, mailbox, subject, body string) Mail {
	m := Mail{To: to.Email, Subject: text.First(subject, maxSubject)}
	ns := c.Desk.Namespace
	m.UnsubscribeURL = c.panelURL(s, to.Language) + "#unsubscribe=" +
		unsubscribeToken(c.Mailer.ClusterKey(ns), ns, mailbox)
	m.Body = fmt.Sprintf("%s-- \n%s\n%s\n", body, c.mailText(s, to.Language, "unsubscribe"), m.UnsubscribeURL)
	if isAddress(s.Email) {
		m.ReplyTo = s.Email
	}
	return m
}

// conversationURL returns a link that logs an anonymous visitor in. Only the site can identify a customer, so a customer
// gets the first origin of the desk, or "" if all have wildcards.
func (c *mailCheck) conversationURL(panel string) (string, error) {
	if attributeOf(c.room, attributeCustomer) != "" || command.AnonymousVisitorOf(c.room.Key.Room) == "" {
		if i := slices.IndexFunc(c.Desk.Origins, func(o string) bool { return !strings.Contains(o, "*") }); i >= 0 {
			return c.Desk.Origins[i], nil
		}
		return "", nil
	}
	token, _, err := c.Mailer.Token(auth.Identity{
		Namespace: c.Desk.Namespace, User: visitorOf(c.id), Visitor: true, Method: auth.MethodVisitor,
		TokenDevice: command.MailDevice,
	})
	// Mail programs leave a last - or _ of a token out of the link.
	return panel + "#visitor=" + token + "&by=mail", err
}

func (c *mailCheck) composeAlert(s *Settings, to string) Mail {
	waiting := text.First(c.mailText(s, s.Language, "waiting"), maxSubject)
	link := c.Mailer.PagesURL + "/support/inbox/?desk=" + c.Desk.Namespace + "#" + access.TalkPrefix + c.id
	return Mail{To: to, Subject: waiting, Body: fmt.Sprintf("%s.\n\n%s\n%s\n", waiting, c.mailText(s, s.Language, "open"), link)}
}
