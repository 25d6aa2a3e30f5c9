package markdown

import "testing"

func TestMarksOfLongAnswers(t *testing.T) {
	const table = "| a | b |\n|---|:-:|\n| 1 | 2 |"
	for _, c := range []struct{ text, preview, plain string }{
		{"## The **plan**\nfirst", "The plan\nfirst", "The plan\nfirst"},
		{"[1 [site](https://a.org)", "[1 site", "[1 site <https://a.org>"},
		{"# `go test`", "go test", "go test"},
		{"one\n---\ntwo", "one\ntwo", "one\n---\ntwo"},
		{table, "| a | b |\n| 1 | 2 |", table},
		{`\*not slanted\* a\|b \# c`, "*not slanted* a|b # c", "*not slanted* a|b # c"},
		{`**C:\temp\_old** D:\*`, `C:\temp\_old D:\*`, `C:\temp\_old D:\*`},
		{"```\n# a comment\n---\n```", "# a comment\n---", "# a comment\n---"},
	} {
		if preview, plain := Preview(c.text), Plain(c.text); preview != c.preview || plain != c.plain {
			t.Errorf("%q becomes %q and %q, want %q and %q", c.text, preview, plain, c.preview, c.plain)
		}
	}
	for _, text := range []string{"---", "#general", "# 1", "a --- b", `\(x\)`, `\\host\_share`, `¯\_(ツ)_/¯`, `C:\*\_x`} {
		if got := Preview(text); got != text {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}
