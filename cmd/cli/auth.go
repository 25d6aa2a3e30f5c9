package cli

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/httplogin"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/protocol/topic"
)

const (
	hiddenPassword = "HIDDEN"
	shownAnswer    = 1000 // characters
)

func (p Program) newAuthCommand() *cobra.Command {
	f := configFlags{hooks: p.Hooks}
	login := hooks.Login{Addr: netip.AddrFrom4([4]byte{127, 0, 0, 1})}
	check := &cobra.Command{
		Use:   "check USER",
		Short: "Ask the service of auth.http about a user, with the password on stdin",
		Long: "Ask the service of auth.http about a user, and print request and answer without the password.\n" +
			"The command fails if the user is refused, or if a random password is admitted too.",
		Args: shell.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, _, err := auth.SplitLogin(args[0], topic.DefaultNamespace); err != nil {
				return shell.Usagef("%w", err)
			}
			c, err := f.loadValid()
			if err != nil {
				return err
			}
			service, err := app.NewHTTPLogin(c, nil, slog.New(slog.DiscardHandler))
			if err != nil {
				return err
			}
			if service == nil {
				return shell.Usagef("no service to ask: give --config with auth.http.url")
			}
			defer service.Close()
			password, err := readPassword(cmd.Context(), cmd.InOrStdin(), cmd.ErrOrStderr())
			if err != nil {
				return err
			}
			login.User, login.Password = strings.TrimPrefix(args[0], topic.DefaultNamespace+"/"), string(password)
			return checkLogin(cmd.Context(), cmd.OutOrStdout(), service, login)
		},
	}
	f.register(check)
	check.Flags().StringVar(&login.ClientID, "client-id", "madang-auth-check", "client `id` of the login")
	group := shell.NewGroup("auth", "Test the login by HTTP")
	group.AddCommand(check)
	return group
}

// checkLogin asks the service about a login, and then about the same user with a random password.
func checkLogin(ctx context.Context, w io.Writer, service *httplogin.Client, l hooks.Login) error {
	shown := l
	shown.Password = hiddenPassword
	body, _ := service.Body(shown)
	fmt.Fprintf(w, "request: %s\n", body)
	verdict, err := askService(ctx, w, "answer", service, l)
	switch {
	case err != nil:
		return err
	case verdict.Account == nil:
		return errors.New("the service refuses the login; check the password, auth.http.url, format and encoding")
	case !verdict.Account.Expires.IsZero() && clock.Until(verdict.Account.Expires) <= 0:
		return errors.New("expire_at is in the past, so a node refuses the login")
	case verdict.HasACL:
		fmt.Fprintln(w, "the acl of the answer is ignored; use room roles and auth.acl_file")
	}
	l.Password = rand.Text()
	if verdict, err = askService(ctx, w, "answer to a random password", service, l); err != nil {
		return err
	}
	if verdict.Account != nil {
		return errors.New("a random password is admitted too, so anybody could log in; check the service and auth.http.format")
	}
	_, err = fmt.Fprintf(w, "%s is admitted, and a random password is refused\n", l.User)
	return err
}

// askService prints the answer to a login under a label, and returns its meaning.
func askService(ctx context.Context, w io.Writer, label string, service *httplogin.Client, l hooks.Login) (httplogin.Verdict, error) {
	answer, err := service.Post(ctx, l)
	if err != nil {
		return httplogin.Verdict{}, fmt.Errorf("auth.http.url: %w", err)
	}
	inJSON, _ := json.Marshal(l.Password) // a string cannot fail
	hide := strings.NewReplacer(string(inJSON[1:len(inJSON)-1]), hiddenPassword, url.QueryEscape(l.Password), hiddenPassword, l.Password, hiddenPassword)
	body := text.First(strings.TrimSpace(hide.Replace(string(answer.Body))), shownAnswer)
	if strings.ContainsFunc(body, func(r rune) bool { return !strconv.IsPrint(r) }) {
		body = strconv.Quote(body)
	}
	fmt.Fprintln(w, strings.TrimSpace(fmt.Sprintf("%s: %d %s", label, answer.Status, body)))
	return service.Judge(&answer)
}
