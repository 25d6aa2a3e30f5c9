// Command hooks is madang with its own login and a word filter.
package main

import (
	"context"
	"crypto/subtle"
	"os"
	"regexp"
	"strings"

	"github.com/madang-chat/madang"
)

func main() {
	madang.Main(staff{"ann": "Ann Lee", "bob": "Bob Kim"}, wordFilter{})
}

// staff has the display name of each user. A real program would ask its database.
type staff map[string]string

func (s staff) CheckLogin(_ context.Context, l madang.Login) (*madang.Account, error) {
	name, ok := s[l.User]
	if !ok {
		return nil, nil // Madang checks its own users
	}
	password := os.Getenv("PASSWORD_" + strings.ToUpper(l.User))
	if password == "" || subtle.ConstantTimeCompare([]byte(l.Password), []byte(password)) != 1 {
		return nil, madang.Refuse("") // the same answer as for an unknown user
	}
	return &madang.Account{Name: name, Admin: l.User == "ann"}, nil
}

// wordFilter refuses links and hides rude words.
type wordFilter struct{}

var rude = regexp.MustCompile(`(?i)\b(darn|heck)\b`)

func (wordFilter) CheckMessage(_ context.Context, m *madang.Message) error {
	text := m.Text()
	if strings.Contains(text, "://") {
		return madang.Refuse("No links, please.")
	}
	m.SetText(rude.ReplaceAllString(text, "***"))
	return nil
}
