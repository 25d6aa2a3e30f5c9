package main

import (
	"slices"
	"strings"
	"testing"
)

// goFile returns a file with one function. The first statement is in line 3.
func goFile(statements ...string) string {
	return "package p\nfunc f() {\n" + strings.Join(statements, "\n") + "\n}\n"
}

func TestDenseFormsAreFound(t *testing.T) {
	for statement, want := range map[string][]string{
		"if m.isStamped = true; m.exists {}":     {adviceHeader},
		"if a {} else if n += 2; n > 3 {}":       {adviceHeader},
		"if n++; n > 3 {}":                       {adviceHeader},
		"if wait(); done {}":                     {adviceHeader},
		"if m.err = err; err != nil {}":          {adviceHeader},
		"if list, err = f(); len(list) > 0 {}":   {adviceHeader},
		"if err = f(); err != nil {}":            nil,
		"if m.n, err = f(); errors.Is(err, e){}": nil,
		"if v, ok = m[k]; !ok {}":                nil,
		"if n := f(); n > 3 {}":                  nil,

		"if a && b || c {}":          {adviceMixed},
		"return a || b && c":         {adviceMixed},
		"g(a && b || c && d)":        {adviceMixed},
		"x = (a && b) || c":          nil,
		"x = a && (b || c) && d":     nil,
		"x = a || g(b && c) || !d":   nil,
		`x = "a && b || c"`:          nil,
		"if n++; a && b || n > 3 {}": {adviceHeader, adviceMixed},

		"\t//" + strings.Repeat("한", 117): nil,
		"\t//" + strings.Repeat("x", 118): {adviceLong},
	} {
		found, err := find("p.go", goFile(statement))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, f := range found {
			got = append(got, f.advice)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", statement, got, want)
		}
	}
}
