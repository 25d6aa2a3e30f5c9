//go:build real

package stock

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/process"
)

// pagesWithoutKotlin describe features that are not for the SDK.
var pagesWithoutKotlin = []string{"plain-topics", "support"}

var (
	kotlinSnippet = regexp.MustCompile("(?s)```kotlin\n(.*?)```")
	snippetUser   = regexp.MustCompile("`chat`\\sof\\s`(\\w+)`")
	shownOutput   = regexp.MustCompile(`println\(.* // (.*)`)
)

// snippetsProgram takes the calls of runSnippet. Its argument is the URL of a node.
const snippetsProgram = `
import kotlinx.coroutines.*
import kotlinx.coroutines.flow.*
import kotlinx.serialization.json.*
import madang.*
import madang.api.Calls

class Memory(private val values: MutableMap<String, String> = HashMap()) : Store {
    override fun keys() = values.keys.toList()
    override fun get(key: String) = values[key]
    override fun set(key: String, value: String?) {
        if (value == null) values.remove(key) else values[key] = value
    }
}

fun runSnippet(url: String, user: String, snippet: suspend (Chat) -> Unit) = runBlocking {
    println(user)
    withTimeout(120_000) {
        val chat = Chat(url, Memory())
        chat.logIn(user, "x", "phone")
        chat.resume()
        chat.status.first { it == Status.ONLINE }
        snippet(chat)
        chat.close()
    }
}

fun main(args: Array<String>) {
    try {
%s
    } catch (failure: Throwable) {
        failure.printStackTrace()
        System.exit(1)
    }
    System.exit(0)
}
`

// TestKotlinSnippetsOfFeatures runs the snippet with which each page of docs/features begins. The rules for snippets
// are in internal/test/README.md.
func TestKotlinSnippetsOfFeatures(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob(root + "/docs/features/*.md")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no pages: %v", err)
	}
	var calls, want strings.Builder
	var admins []string
	for _, file := range files {
		page := strings.TrimSuffix(filepath.Base(file), ".md")
		if slices.Contains(pagesWithoutKotlin, page) {
			continue
		}
		user, snippet, shown := readKotlinSnippet(t, file)
		admins = append(admins, page+"/admin")
		fmt.Fprintf(&calls, "runSnippet(args[0], %q) { chat ->\n%s}\n", page+"/"+user, snippet)
		fmt.Fprintf(&want, "%s/%s\n%s", page, user, shown)
	}
	classes := compileKotlin(t, fmt.Sprintf(snippetsProgram, calls.String()))

	web := porttest.Free(t)
	process.Start(t, process.Build(t), t.TempDir(), "--set", "listeners.web.bind="+web,
		"--set", "auth.admins="+strings.Join(admins, ","))
	command := append(java(classes+":"+kotlinExample+"/target/dependency/*", "SnippetsKt"), "http://"+web)
	run := exec.CommandContext(t.Context(), command[0], command[1:]...)
	run.Stderr = t.Output()
	got, err := run.Output()
	if err != nil || string(got) != want.String() {
		t.Errorf("the snippets ended with %v, and printed:\n%s\nthe pages show:\n%s", err, got, want.String())
	}
}

// readKotlinSnippet returns the first snippet of a page, the user of its chat, and the output that its comments show.
func readKotlinSnippet(t *testing.T, file string) (user, snippet, shown string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	opening, _, _ := strings.Cut(string(text), "\n## ")
	code, name := kotlinSnippet.FindStringSubmatch(opening), snippetUser.FindStringSubmatch(opening)
	if code == nil || name == nil || !shownOutput.MatchString(code[1]) {
		t.Fatalf("%s must have a snippet with its user and its output before its first section", file)
	}
	for _, line := range shownOutput.FindAllStringSubmatch(code[1], -1) {
		shown += line[1] + "\n"
	}
	return name[1], code[1], shown
}

// compileKotlin compiles Snippets.kt with the settings of examples/kotlin, and returns the directory of its classes.
func compileKotlin(t *testing.T, source string) string {
	t.Helper()
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"pom.xml":                     {Data: []byte(readKotlinFile(t, "pom.xml"))},
		"src/main/kotlin/Snippets.kt": {Data: []byte(source)},
	})
	if err != nil {
		t.Fatal(err)
	}
	maven := exec.CommandContext(t.Context(), "mvn", "--batch-mode", "--quiet", "--file", dir, "compile")
	if out, err := maven.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s\n%s", err, out, source)
	}
	return dir + "/target/classes"
}
