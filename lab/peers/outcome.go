//go:build linux

package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// outcome contains the results of one broker in one row.
type outcome struct {
	reports []*report
	errs    []error // errors of the runs without a report
}

func (o *outcome) runs() int { return len(o.reports) + len(o.errs) }

// median returns the median of a figure over the runs that have it. A row that is not measured yet has a nil outcome.
func (o *outcome) median(w *row, f figure) (v float64, ok bool) {
	if o == nil {
		return 0, false
	}
	var values []float64
	for _, r := range o.reports {
		if v, ok := f.of(w, r); ok {
			values = append(values, v)
		}
	}
	return median(values)
}

// median returns the middle value, or the mean of the two middle values.
func median(values []float64) (v float64, ok bool) {
	n := len(values)
	if n == 0 {
		return 0, false
	}
	values = slices.Sorted(slices.Values(values))
	return (values[(n-1)/2] + values[n/2]) / 2, true
}

// flawless reports whether every run had a report without faults.
func (o *outcome) flawless(w *row) bool {
	f := faultsOf(w, o.reports)
	return len(o.errs) == 0 && len(o.reports) > 0 && f.runs == 0
}

// describeFaults describes what went wrong in the runs, "" if nothing did.
func (o *outcome) describeFaults(w *row) string {
	f := faultsOf(w, o.reports)
	said := f.words(w, o.runs())
	if len(o.errs) == 0 {
		return said
	}
	failed := short(o.errs[0])
	if o.runs() > 1 {
		failed = fmt.Sprintf("%d of %d runs failed: %s", len(o.errs), o.runs(), failed)
	}
	return strings.Join(slices.DeleteFunc([]string{said, failed}, func(s string) bool { return s == "" }), "; ")
}

// cell returns the content of a table cell. The first figure of a row includes the errors.
func (o *outcome) cell(w *row, figure int) string {
	v, ok := o.median(w, w.figures[figure])
	text := "–"
	if ok {
		text = w.figures[figure].text(v)
	}
	trouble := ""
	if figure == 0 {
		trouble = o.describeFaults(w)
	}
	switch {
	case trouble == "":
		return text
	case !ok:
		return trouble
	}
	return text + "; " + trouble
}

// short returns the first line of an error, cut to a length that fits in a table.
func short(err error) string {
	const longest = 120
	line, _, _ := strings.Cut(err.Error(), "\n")
	if r := []rune(line); len(r) > longest {
		line = string(r[:longest]) + "…"
	}
	return line
}

// ratio divides Madang's value by that of the best given broker, and returns its name. ok is false if one side has no
// value.
func ratio(w *row, f figure, mine *outcome, theirs map[string]*outcome) (times float64, best string, ok bool) {
	of, ok := mine.median(w, f)
	if !ok {
		return 0, "", false
	}
	var first float64
	for _, name := range slices.Sorted(maps.Keys(theirs)) {
		v, ok := theirs[name].median(w, f)
		if ok && v > 0 && (best == "" || f.less && v < first || !f.less && v > first) {
			first, best = v, name
		}
	}
	return of / first, best, best != ""
}
