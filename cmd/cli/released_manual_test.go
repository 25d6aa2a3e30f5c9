//go:build real && linux

package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/node/config"
)

var (
	shellBlock = regexp.MustCompile("(?s)```(?:sh|console|text)\n(.*?)```")
	// typedLine finds the arguments of madang in a block, up to a pipe, a redirection or a comment.
	typedLine = regexp.MustCompile(
		`(?m)(?:^|\$ |\| |\$\(|&& |; |bin/|-u madang |=\S+ )madang ((?:'[^']*'|"[^"]*"|\S#|[^|;&<>#)\n])+)`)
	quotedLine = regexp.MustCompile("`(?:sudo -u madang )?madang ([^`|<>]+)[^`]*`")
	shellWord  = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|\S)+`)
	// asShell joins lines, and expands the variables that have whole flags.
	asShell = strings.NewReplacer("\\\n", "", " 2>", " >", `"$@"`, "", `"$key"`, "--set=auth.jwt.hmac_secret_file=secret")
	// standIn finds the words for which the reader or the shell inserts a value.
	standIn = regexp.MustCompile(`^([A-Z]|"?\$.*)$`)
)

// TestCommandLinesOfReleasedManual checks that today's program accepts each command line in the manual of the last
// release: the command, its flags with their values, its arguments, and the keys of --set.
func TestCommandLinesOfReleasedManual(t *testing.T) {
	source := release.Last.Source(t)
	pages, _ := filepath.Glob(source + "/docs/*/*.md")
	count := 0
	for _, page := range append(pages, source+"/README.md") {
		if filepath.Base(page) == "commands.md" { // It has synopses, and TestFrozen covers those.
			continue
		}
		content, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		text := asShell.Replace(string(content))
		blocks := strings.Join(shellBlock.FindAllString(text, -1), "\n")
		for pattern, within := range map[*regexp.Regexp]string{typedLine: blocks, quotedLine: text} {
			for _, line := range pattern.FindAllStringSubmatch(within, -1) {
				count++
				if err := parseCommandLine(line[1], pattern == typedLine); err != nil {
					t.Errorf("%s: madang %s: %v", filepath.Base(page), line[1], err)
				}
			}
		}
	}
	t.Logf("%d command lines", count)
	if count < 150 {
		t.Error("the patterns find too few command lines")
	}
}

// parseCommandLine does all that the program does before it runs a command. A line in prose is not complete: it may
// lack arguments, and the value of its last flag.
func parseCommandLine(line string, isComplete bool) error {
	words := shellWord.FindAllString(line, -1)
	for i, word := range words {
		words[i] = strings.Trim(standIn.ReplaceAllString(word, "1"), `'"`)
	}
	cmd, args, err := Program{}.newRootCommand().Find(words)
	if err != nil {
		return err
	}
	cmd.InitDefaultHelpFlag()
	if err := cmd.ParseFlags(args); err != nil && (isComplete || !strings.Contains(err.Error(), "needs an argument")) {
		return err
	}
	if cmd.HasSubCommands() && cmd.Flags().NArg() > 0 {
		return errors.New("unknown command")
	}
	settings, _ := cmd.Flags().GetStringArray("set")
	for _, setting := range settings {
		if key, _, _ := strings.Cut(setting, "="); config.Lookup(key) == nil {
			return fmt.Errorf("unknown key %s", key)
		}
	}
	if !isComplete {
		return nil
	}
	return cmd.ValidateArgs(cmd.Flags().Args())
}
