package cli

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"
	"unicode"
	"unicode/utf16"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/node/inspect"
)

func newClientsCommand() *cobra.Command {
	var c apiClient
	var sort, match string
	var limit int
	var asJSON bool
	cmd := &cobra.Command{
		Use: "clients", Short: "List the slowest or busiest connections of all nodes, as an admin", Args: shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			query := url.Values{"sort": {sort}, "q": {match}, "limit": {strconv.Itoa(limit)}}
			var list inspect.ClientList
			if err := c.call(cmd, http.MethodGet, "/clients?"+query.Encode(), nil, &list); err != nil {
				return err
			}
			warnOfSilent(cmd.ErrOrStderr(), list.Silent)
			if asJSON {
				return printJSONLine(cmd.OutOrStdout(), list)
			}
			return printClients(cmd.OutOrStdout(), list.Clients)
		},
	}
	c.registerInNamespace(cmd)
	fl := cmd.Flags()
	fl.StringVar(&sort, "sort", "lag", "`figure` whose highest values come first: lag, queued, received, sent, throttled or refused")
	fl.StringVar(&match, "match", "", "only connections whose user, device or address contains this `text`")
	fl.IntVar(&limit, "limit", 20, "`number` of connections, at most 100")
	fl.BoolVar(&asJSON, "json", false, "print the answer as JSON")
	return cmd
}

func printClients(w io.Writer, rows []inspect.ClientRow) error {
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(tw, "USER\tDEVICE\tNODE\tADDRESS\tRECEIVED\tSENT\tREFUSED\tTHROTTLED\tQUEUED\tLAG")
	for _, r := range rows {
		fmt.Fprintf(tw, "%s\t%s\t%s\t%s\t%d\t%d\t%d\t%d\t%d\t%d\n", asWord(r.User), asWord(r.Device), asWord(r.Node), asWord(r.Addr),
			r.Received, r.Sent, r.Refused, r.Throttled, r.Queued, r.Lag)
	}
	return tw.Flush()
}

func newTraceCommand() *cobra.Command {
	var c apiClient
	var seconds int
	var asJSON bool
	cmd := &cobra.Command{
		Use: "trace USER", Short: "Print the MQTT packets of a user on all nodes, without payloads, as an admin", Args: shell.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			// The stream is quiet for at most 15 s.
			ctx, cancel := context.WithTimeout(cmd.Context(), time.Duration(max(seconds, 60))*time.Second+apiTimeout)
			defer cancel()
			token, err := c.login(ctx, cmd)
			if err != nil {
				return err
			}
			query := url.Values{"user": {args[0]}, "seconds": {strconv.Itoa(seconds)}}
			resp, err := c.open(ctx, http.MethodGet, "/trace?"+query.Encode(), token, nil)
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			if err := printTrace(cmd.OutOrStdout(), cmd.ErrOrStderr(), resp.Body, asJSON); cmd.Context().Err() == nil {
				return err
			}
			return nil // Ctrl-C is the usual end
		},
	}
	c.registerInNamespace(cmd)
	cmd.Flags().IntVar(&seconds, "seconds", 60, "how long the trace lasts, at most 600")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print lines of JSON")
	return cmd
}

// printTrace prints the lines of a trace. It returns an error unless the trace ends because its time is over.
func printTrace(stdout, stderr io.Writer, stream io.Reader, asJSON bool) error {
	silent := ""
	for lines := bufio.NewScanner(stream); lines.Scan(); {
		var line inspect.TraceLine
		if json.Unmarshal(lines.Bytes(), &line) != nil {
			break
		}
		var err error
		switch {
		case asJSON:
			err = printJSONLine(stdout, line)
		case line.Event == inspect.TraceNodes && strings.Join(line.Silent, " ") != silent:
			silent = strings.Join(line.Silent, " ")
			warnOfSilent(stderr, line.Silent)
		case line.Event != inspect.TraceNodes && line.Event != inspect.TraceEnded:
			_, err = fmt.Fprintln(stdout, traceText(&line))
		}
		if line.Event == inspect.TraceEnded && line.Code != "" {
			return fmt.Errorf("the trace has ended: %s (%s)", line.Detail, line.Code)
		}
		if err != nil || line.Event == inspect.TraceEnded {
			return err
		}
	}
	return errors.New("the connection ended before the trace did; start it again, on another node if this one has stopped")
}

func traceText(l *inspect.TraceLine) string {
	head := time.UnixMilli(l.At).Format("15:04:05.000") + " " + asWord(l.Node)
	switch {
	case l.Event == inspect.TraceDropped:
		return fmt.Sprintf("%s dropped %d packets", head, l.Count)
	case l.Event != "":
		return head + " " + asWord(l.Device) + " " + asWord(l.Event)
	}
	s := fmt.Sprintf("%s %s %-3s %s bytes=%d", head, asWord(l.Device), asWord(l.Direction), asWord(l.Packet), l.Bytes)
	if l.ID != 0 {
		s += fmt.Sprintf(" id=%d", l.ID)
	}
	if l.Topic != "" {
		s += fmt.Sprintf(" qos=%d topic=%s", l.QoS, asWord(l.Topic))
	}
	if l.Code != "" {
		s += " code=" + asWord(l.Code)
	}
	return s
}

func warnOfSilent(w io.Writer, nodes []string) {
	for _, node := range nodes {
		fmt.Fprintf(w, "node %s does not answer, so its clients are missing; check `madang cluster status`\n", asWord(node))
	}
}

// asWord returns a text that a client chose as one word for a terminal. It is quoted if it is empty, or has a space or a
// character that is not printable.
func asWord(s string) string {
	if quoted := strconv.Quote(s); s == "" || strings.Contains(s, " ") || len(quoted) != len(s)+2 {
		return quoted
	}
	return s
}

// printJSONLine prints a value as JSON. It also escapes the control characters that JSON allows, since terminals obey some.
func printJSONLine(w io.Writer, v any) error {
	data, err := json.Marshal(v)
	if err != nil {
		return err
	}
	var line strings.Builder
	for _, r := range string(data) {
		if unicode.IsPrint(r) {
			line.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&line, `\u%04x`, unit)
		}
	}
	_, err = fmt.Fprintln(w, line.String())
	return err
}
