package webtest

import (
	"regexp"
	"strconv"
	"testing"
)

// Metric returns the value of a metric, given by its name and labels. ops is the URL of a node's listener for operators.
func Metric(t testing.TB, ops, name string) float64 {
	t.Helper()
	_, text := Get(t, ops+"/metrics")
	m := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(name) + ` (\S+)$`).FindStringSubmatch(text)
	if m == nil {
		t.Fatalf("there is no metric %s", name)
	}
	v, err := strconv.ParseFloat(m[1], 64)
	if err != nil {
		t.Fatal(err)
	}
	return v
}
