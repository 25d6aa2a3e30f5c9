package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

func newRoomCommand() *cobra.Command {
	group := shell.NewGroup("room", "Create, change, delete and list rooms")
	var c apiClient
	add := func(cmd *cobra.Command) {
		c.registerInNamespace(cmd)
		group.AddCommand(cmd)
	}
	add(newRoomCreate(&c))
	add(&cobra.Command{
		Use:   "set ROOM KEY=VALUE...",
		Short: "Change settings of a room, such as name=Lobby kind=private guest=none",
		Long: "Change settings of a room, such as name=Lobby kind=private guest=none.\n" +
			"Numbers, true, false, null and other JSON values are sent as JSON, everything else as text.",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) < 2 {
				return shell.Usagef("want a room and at least one key=value")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			body, err := properties(args[1:])
			if err != nil {
				return err
			}
			return c.call(cmd, http.MethodPatch, roomPath(args[0]), body, nil)
		},
	})
	add(&cobra.Command{
		Use: "del ROOM", Short: "Delete a room", Args: shell.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.call(cmd, http.MethodDelete, roomPath(args[0]), nil, nil)
		},
	})
	add(newRoomExport(&c))
	add(newRoomImport(&c))
	add(newRoomList(&c))
	return group
}

func newRoomCreate(c *apiClient) *cobra.Command {
	var kind, name string
	cmd := &cobra.Command{
		Use: "create ROOM", Short: "Create a room", Args: shell.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if kind != "public" && kind != "private" {
				return shell.Usagef("--kind %q: it must be public or private", kind)
			}
			body := map[string]any{"room": args[0], "kind": kind}
			if name != "" {
				body["name"] = name
			}
			return c.call(cmd, http.MethodPost, "/rooms", body, nil)
		},
	}
	cmd.Flags().StringVar(&kind, "kind", "public", "public or private (`kind`)")
	cmd.Flags().StringVar(&name, "name", "", "display `name`")
	return cmd
}

// newRoomList returns the command that prints one line per room. With --json it prints only the first page.
func newRoomList(c *apiClient) (cmd *cobra.Command) {
	const short, path = "List the rooms that the user has joined, or with an API key all rooms", "/rooms?sort=id"
	cmd = newTable(c, "list", short, path, "", func(w io.Writer, answer []byte) error {
		for {
			page, err := parseRooms(answer)
			for _, r := range page.Rooms {
				fmt.Fprintf(w, "%s\t%s\t%s\n", r.Room, r.Kind, r.Name) // the table reports a failure at its end
			}
			if err != nil || page.Next == "" {
				return err
			}
			err = c.call(cmd, http.MethodGet, path+"&after="+url.QueryEscape(page.Next), nil, (*json.RawMessage)(&answer))
			if err != nil {
				return err
			}
		}
	})
	return cmd
}

// listedRoom is a room in the answer of the list.
type listedRoom struct {
	Room string `json:"room"`
	Kind string `json:"kind"`
	Name string `json:"name"`
}

type roomsPage struct {
	Rooms []listedRoom `json:"rooms"`
	Next  string       `json:"next"`
}

func parseRooms(answer []byte) (page roomsPage, err error) {
	if err := json.Unmarshal(answer, &page); err != nil {
		return roomsPage{}, fmt.Errorf("the answer is not a list of rooms: %w", err)
	}
	return page, nil
}

func roomPath(room string) string { return "/rooms/" + url.PathEscape(room) }

// properties parses key=value arguments. A value that is valid JSON is sent as JSON, any other as a string.
func properties(args []string) (map[string]any, error) {
	body := make(map[string]any, len(args))
	for _, a := range args {
		key, text, ok := strings.Cut(a, "=")
		if !ok || key == "" {
			return nil, shell.Usagef("%q is not key=value", a)
		}
		if json.Valid([]byte(text)) {
			body[key] = json.RawMessage(text)
		} else {
			body[key] = text
		}
	}
	return body, nil
}
