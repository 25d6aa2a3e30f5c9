package webtest

import (
	"io"
	"regexp"
	"strconv"
	"testing"
)

// Metric returns the value of a metric, given by its name and labels. ops is the URL of a node's listener for operators.
func Metric(t testing.TB, ops, name string) float64 {
	t.Helper()
	resp, err := Client.Get(ops + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	m := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(name) + ` (\S+)$`).FindSubmatch(text)
	if m == nil {
		t.Fatalf("there is no metric %s", name)
	}
	v, err := strconv.ParseFloat(string(m[1]), 64)
	if err != nil {
		t.Fatal(err)
	}
	return v
}
