package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/cmd/slack"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/topic"
)

const retimedNote = "%s: %d messages got a later time, because the room had newer entries\n"

// slackImport is one run of madang import slack.
type slackImport struct {
	importTarget
	slack.Options

	isDryRun    bool
	linksFile   string
	linksGuests bool
	bar         *shell.Bar
}

func newImportCommand() *cobra.Command {
	var s slackImport
	cmd := &cobra.Command{
		Use: "slack FILE", Short: "Import the users, channels and direct chats of a Slack export, as an admin",
		Long: "Import the zip file of a Slack export, or its unpacked folder, as an admin. The whole export is checked first.\n" +
			"Run the command again after an interruption, or with a newer export: it adds only the messages that are newer.",
		Example: "  madang import slack export.zip --dry-run\n  madang import slack export.zip --map ann.lee=ann --links links.csv",
		Args:    shell.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			for name, id := range s.UserIDs {
				if !topic.ValidUser(id) {
					return shell.Usagef("--map %s=%s: the right side must be a user name of Madang", name, id)
				}
			}
			s.cmd, s.bar = cmd, shell.NewBar(cmd.ErrOrStderr())
			defer s.bar.Clear()
			return s.run(args[0])
		},
	}
	s.client.registerInNamespace(cmd)
	fl := cmd.Flags()
	fl.BoolVar(&s.isDryRun, "dry-run", false, "check everything, list what would be dropped, and change nothing; without a login, check only the export")
	fl.StringToStringVar(&s.UserIDs, "map", map[string]string{}, "give a user of Slack another name, as `SLACK=USER`; repeat it in each run")
	fl.BoolVar(&s.SkipsFiles, "skip-files", false, "import only links to the files in the export")
	fl.StringVar(&s.linksFile, "links", "", "new CSV `file` with a password link for each imported person who has no password")
	fl.BoolVar(&s.linksGuests, "link-guests", false, "also write links for guests, who can then read all public rooms")
	fl.BoolVar(&s.MergesUsers, "merge-users", false, "give existing users the history of their names in Slack")
	fl.BoolVar(&s.IncludesDeleted, "include-deleted", false, "also import users and rooms that were deleted here")
	fl.BoolVar(&s.WidensAccess, "widen-access", false, "also add messages and members if that gives a text more readers")
	fl.BoolVar(&s.acceptsLoss, "accept-loss", false, acceptLossUsage)
	group := shell.NewGroup("import", "Move the history of another chat into Madang")
	group.AddCommand(cmd)
	return group
}

// printLine prints a line of the report. Names in an export can have the control characters of a terminal.
func (s *slackImport) printLine(line string) {
	s.bar.Clear()
	fmt.Fprintln(s.cmd.OutOrStdout(), text.CleanName(line, 1000))
}

func (s *slackImport) run(file string) error {
	if _, err := os.Lstat(s.linksFile); err == nil {
		return shell.Usagef("--links: %s exists; name a new file", s.linksFile)
	}
	hasNode := !s.isDryRun || cmp.Or(s.client.user, s.client.token, os.Getenv("MADANG_TOKEN")) != ""
	if hasNode {
		if err := s.load(&s.Options); err != nil {
			return err
		}
	}
	export, err := slack.Open(file)
	if err != nil {
		return err
	}
	defer export.Close()
	s.Note, s.Progress = s.printLine, func(done, total int) { s.bar.Show("checking rooms", done, total) }
	c, err := slack.Convert(s.cmd.Context(), export, s.Options)
	if err != nil {
		return fmt.Errorf("%w. Nothing was imported", err)
	}
	defer c.Close()
	if hasNode {
		if err := s.matchWithNode(c); err != nil {
			return err
		}
	}
	if total := s.report(c); !s.isDryRun {
		if err := s.importAll(c, total); err != nil {
			return fmt.Errorf("%w; run the command again to continue", err)
		}
	}
	if len(c.Unread) > 0 {
		return fmt.Errorf("%d day files, such as %q, are left out because they are in no folder of a listed conversation; "+
			"move or delete them, or list their conversation in channels.json", len(c.Unread), c.Unread[0])
	}
	return nil
}

// matchWithNode gives each room a free id, and leaves out the rooms that must get no messages.
func (s *slackImport) matchWithNode(c *slack.Converter) error {
	if c.Files > 0 && !s.hasFiles {
		return errors.New("the export has files, and the node accepts none; set files.enabled, or give --skip-files")
	}
	used := map[string]bool{}
	for _, r := range c.Rooms {
		if id, isImported := s.roomIDs[r.Source]; isImported {
			r.ID = id
		} else if exists, err := s.hasRoom(r.ID); err != nil {
			return err
		} else if wanted := r.ID; exists || used[wanted] {
			r.UseFallbackID()
			s.printLine(fmt.Sprintf("room %s exists, so the history goes to %s; delete the room before the import to avoid that", wanted, r.ID))
		}
		used[r.ID] = true
	}
	s.reportOutsiders(c.Users)
	if err := s.leaveOutRooms(c); err != nil {
		return err
	}
	return cmp.Or(s.checkLimits(c), s.checkRetention(c.Rooms))
}

// report prints the counts, and returns that of the messages.
func (s *slackImport) report(c *slack.Converter) (total int) {
	for _, r := range c.Rooms {
		total += r.Len()
	}
	for _, kind := range slices.Sorted(maps.Keys(c.Dropped)) {
		s.printLine(fmt.Sprintf("dropped: %d %s", c.Dropped[kind], kind))
	}
	s.printLine(fmt.Sprintf("checked: %d users, %d rooms, %d new messages with %d files; %d messages are not newer than the last import",
		len(c.Users), len(c.Rooms), total, c.Files, c.Known))
	return total
}

// disabledFirst orders users so that those who need a place only briefly come while one is free.
func disabledFirst(a, b *slack.User) int {
	switch {
	case a.IsDisabled == b.IsDisabled:
		return 0
	case a.IsDisabled:
		return -1
	}
	return 1
}

func (s *slackImport) importAll(c *slack.Converter, total int) error {
	slices.SortStableFunc(c.Users, disabledFirst)
	for i, u := range c.Users {
		if err := s.createUser(u); err != nil {
			return fmt.Errorf("user %s: %w", u.ID, err)
		}
		s.bar.Show("adding users", i+1, len(c.Users))
	}
	sent, added := 0, uint64(0)
	for _, r := range c.Rooms {
		if r.Len() == 0 && !topic.ValidRoom(r.ID) && s.roomIDs[r.Source] == "" { // Slack lists direct chats that were only opened
			continue
		}
		got, err := s.importRoom(r.ID, func(w io.Writer) error {
			return c.WriteHistory(w, r, func(done int) { s.bar.Show("importing messages", sent+done, total) })
		})
		if err != nil {
			return fmt.Errorf("room %s: %w", r.ID, err)
		}
		for _, user := range got.LeftOut {
			s.printLine(fmt.Sprintf("room %s: %s was not added, because the room is private here and differs from Slack; "+
				"invite them, or give --widen-access", r.ID, user))
		}
		if sent, added = sent+r.Len(), added+got.Added; got.Retimed > 0 {
			s.printLine(fmt.Sprintf(retimedNote, r.ID, got.Retimed))
		}
	}
	if s.printLine(fmt.Sprintf("imported: %d messages", added)); s.linksFile == "" {
		return nil
	}
	return s.writeLinks(s.linksFile, slices.DeleteFunc(c.Users, func(u *slack.User) bool {
		return !u.IsActive || (u.IsGuest && !s.linksGuests)
	}))
}
