package docs_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// fetchesMadang finds commands and addresses that name Madang in a registry or a public repository.
var fetchesMadang = regexp.MustCompile(strings.Join([]string{
	`\bgo (install|get|run) (-\S+ )*github\.com/madang-chat`,
	`(https://|git@)github\.com[/:]madang-chat`,
	"\\b(npx|(npm|pnpm|yarn|bun|expo) (i|install|add)) [^`\n]*@madang/",
	`https://\S+/@madang/`,
	`\b(apt|apt-get|dnf|brew) install (-\S+ )*madang\b`,
	"\\b(docker|podman) (pull|run) [^`\n]*madang",
}, "|"))

func findFetches(text string) (commands []string) {
	for _, command := range fetchesMadang.FindAllString(strings.ReplaceAll(text, "\\\n", ""), -1) {
		if !strings.Contains(command, "--pull=never") {
			commands = append(commands, command)
		}
	}
	return commands
}

// Madang is not published, so anybody could own its name in a registry.
func TestNoDocumentFetchesMadang(t *testing.T) {
	for _, command := range []string{
		"go install github.com/madang-chat/madang/cmd/madang@latest",
		"git clone https://github.com/madang-chat/madang",
		"npm install mqtt @madang/chat",
		"npx expo install mqtt \\\n  @madang/react-native",
		"import 'https://cdn.example.com/@madang/chat'",
		"apt-get install -y madang",
		"docker run --rm madang:TAG init",
	} {
		if len(findFetches(command)) == 0 {
			t.Errorf("the check accepts %q", command)
		}
	}
	for _, file := range documents(t) {
		for _, command := range findFetches(read(t, file)) {
			t.Errorf("%s: %q must use a clone or a built package", file, command)
		}
	}
}

func TestDocumentsBuildWithoutCgo(t *testing.T) {
	goBuild := regexp.MustCompile(`(?m)^(\$ )?go (install|build)\b.*`)
	for _, file := range documents(t) {
		for _, command := range goBuild.FindAllString(read(t, file), -1) {
			t.Errorf("%s: %q must begin with CGO_ENABLED=0", file, command)
		}
	}
}

// An example shows what a user types. Its test skips the lines for which the page shows "[…]".
func TestExamplesShowNoPlumbing(t *testing.T) {
	plumbing := regexp.MustCompile(`(?m)^\$ .*\| (sed|sort|cut|head|tail|grep -[co])\b.*`)
	pages, err := filepath.Glob("*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range pages {
		for _, command := range plumbing.FindAllString(read(t, file), -1) {
			t.Errorf("%s: %q filters its output for the test", file, command)
		}
	}
}
