//go:build real && linux

package chaos

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"text/tabwriter"
	"time"
)

// Values that the soak test measures on a node after all clients have left. Growth at that time is a leak and not
// caused by the load.
const (
	heap        = "live heap, MiB" // after a garbage collection
	resident    = "RSS, MiB"
	goroutines  = "goroutines"
	descriptors = "descriptors" // without the open tables
	openTables  = "open tables"
	storeDisk   = "store on disk, MiB"
	logDisk     = "log on disk, MiB"
)

// soakBounds limits the growth of each value. The slack covers memory that fills up and then stays: Pebble's block
// cache (32 MiB), two memtables (16 MiB each), the shared tail (4 MiB here) and memory of the runtime. On disk it
// covers the store's write-ahead log and tables that a compaction has not removed yet. The raft log keeps 256 MiB in
// preallocated segments of 64 MiB.
var soakBounds = map[string]bound{
	heap:        {0.20, 64},
	resident:    {0.20, 128},    // the collector allows as much garbage as live memory
	goroutines:  {0.05, 16 + 6}, // a node that has led and followed has more, for the announcement of commits
	descriptors: {0.05, 16 + 4},
	openTables:  {0.05, 4 * 32}, // a flush writes a table for each of about 32 kinds of key, and few flushes wait for a compaction
	storeDisk:   {0.25, 96},
	logDisk:     {0.25, 256 + 2*64},
}

var soakOrder = []string{heap, resident, goroutines, descriptors, openTables, storeDisk, logDisk}

const mib = 1 << 20

// measure measures all values of a running node.
func (h *host) measure() (map[string]float64, error) {
	ops := "http://" + string(h.Ops)
	out := map[string]float64{}
	for range 2 { // memory with a finalizer is freed by the second collection
		v, err := lineOf(ops+"/debug/pprof/heap?gc=1&debug=1", "# HeapAlloc = ")
		if err != nil {
			return nil, err
		}
		out[heap] = v / mib
	}
	v, err := lineOf(ops+"/metrics", "go_goroutines ")
	if err != nil {
		return nil, err
	}
	out[goroutines] = v
	if out[openTables], out[descriptors], err = countDescriptors(h.proc.Process.Pid); err != nil {
		return nil, err
	}
	if out[resident], err = residentOf(h.proc.Process.Pid); err != nil {
		return nil, err
	}
	for what, dir := range map[string]string{storeDisk: "db", logDisk: "raft"} {
		n, err := blocks(filepath.Join(h.dir, "data", dir))
		if err != nil {
			return nil, err
		}
		out[what] = n / mib
	}
	return out, nil
}

// countDescriptors counts the tables that a process has open, and its other descriptors. Pebble keeps one descriptor
// for each table that it reads. A second one, or one of a deleted table, counts among the others.
func countDescriptors(pid int) (tables, others float64, err error) { return countOpen(pid, ".sst") }

// countOpen counts the existing files with a suffix that a process has open, and its other descriptors.
func countOpen(pid int, suffix string) (files, others float64, err error) {
	dir := fmt.Sprintf("/proc/%d/fd", pid)
	open, err := os.ReadDir(dir)
	if err != nil {
		return 0, 0, err
	}
	paths := map[string]bool{}
	for _, fd := range open {
		path, err := os.Readlink(filepath.Join(dir, fd.Name()))
		if ignoreGone(err) != nil {
			return 0, 0, err
		}
		if strings.HasSuffix(path, suffix) { // the path of a deleted file ends in " (deleted)"
			paths[path] = true
		}
	}
	return float64(len(paths)), float64(len(open) - len(paths)), nil
}

func TestLeakedTablesCountAsDescriptors(t *testing.T) {
	dir := t.TempDir()
	holder := exec.CommandContext(t.Context(), "sh", "-c", "exec 3>1.sst 4>2.sst 5<2.sst 6>3.sst 7>4.log; rm 3.sst; echo; read line")
	holder.Dir = dir
	in, inErr := holder.StdinPipe()
	out, outErr := holder.StdoutPipe()
	if err := errors.Join(inErr, outErr, holder.Start()); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = in.Close(), holder.Wait() }()
	if _, err := out.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	all, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", holder.Process.Pid))
	if err != nil {
		t.Fatal(err)
	}
	tables, others, err := countDescriptors(holder.Process.Pid)
	if err != nil || tables != 2 || int(others) != len(all)-2 {
		t.Errorf("%v tables and %v other descriptors (%v), want 2 and %d", tables, others, err, len(all)-2)
	}
}

// residentOf returns the resident memory of a process in MiB (see proc_pid_statm(5)).
func residentOf(pid int) (float64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		return 0, err
	}
	pages, err := strconv.Atoi(strings.Fields(string(text))[1])
	return float64(pages*os.Getpagesize()) / mib, err
}

// connectionsOf returns the number of clients of the node with that address for operators.
func connectionsOf(address string) (float64, error) {
	return lineOf("http://"+address+"/metrics", "madang_connections ")
}

// collecting is the HTTP client for requests that trigger a garbage collection. They take longer on a busy machine.
var collecting = &http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}

// lineOf returns the number after a prefix in the content of a URL.
func lineOf(url, prefix string) (float64, error) {
	values, err := linesOf(url, prefix)
	return values[0], err
}

// linesOf returns the number after each prefix, from one request.
func linesOf(url string, prefixes ...string) ([]float64, error) {
	values := make([]float64, len(prefixes))
	resp, err := collecting.Get(url)
	if err != nil {
		return values, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return values, err
	}
	for i, prefix := range prefixes {
		_, rest, found := strings.Cut("\n"+string(text), "\n"+prefix)
		if !found {
			return values, fmt.Errorf("%s has no line that begins with %q", url, prefix)
		}
		number, _, _ := strings.Cut(rest, "\n")
		if values[i], err = strconv.ParseFloat(strings.TrimSpace(number), 64); err != nil {
			return values, err
		}
	}
	return values, nil
}

// blocks returns the disk space that a directory uses.
func blocks(dir string) (sum float64, err error) {
	err = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return ignoreGone(err)
		}
		info, err := d.Info()
		if err != nil {
			return ignoreGone(err)
		}
		if s, ok := info.Sys().(*syscall.Stat_t); ok {
			sum += float64(s.Blocks) * 512
		}
		return nil
	})
	return sum, err
}

func ignoreGone(err error) error {
	if os.IsNotExist(err) {
		return nil
	}
	return err
}

// soakTable contains the samples of one node.
type soakTable struct {
	of     string
	all    samples
	judged map[string]bool // values that must not grow; for a node that is sometimes killed, only its disk
}

// samples contains the series of each value of one process.
type samples map[string]*series

func (s samples) add(at time.Duration, values map[string]float64) {
	for what, v := range values {
		if s[what] == nil {
			s[what] = new(series)
		}
		s[what].add(at, v)
	}
}

// from returns the samples without the first n of each value.
func (s samples) from(n int) samples {
	later := samples{}
	for what, all := range s {
		later[what] = &series{all.at[n:], all.value[n:]}
	}
	return later
}

// report logs a table of all nodes, and fails the test for each value that grows too much.
func report(t *testing.T, tables []soakTable, bounds map[string]bound, messages int, peak map[string]float64) {
	t.Helper()
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 2, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(w, "node\t\tsamples\tbase\tend\tper hour\tper 1,000 messages\tbound per hour\tgrown by\tforgiven\t\t")
	for _, table := range tables {
		for _, what := range soakOrder {
			s := table.all[what]
			if s == nil || len(s.value) < 2 {
				continue
			}
			b, verdict := bounds[what], "-"
			if table.judged[what] {
				verdict = "ok"
				if b.broken(s) {
					verdict = "GROWS"
					t.Errorf("%s: %s grows by %.1f an hour, from %.1f", table.of, what, s.perHour(), s.base())
				}
			}
			perThousand := 0.0
			if messages > 0 {
				perThousand = s.grown() / float64(messages) * 1000
			}
			fmt.Fprintf(w, "%s\t%s\t%d\t%.1f\t%.1f\t%+.1f\t%+.3f\t%v\t%+.1f\t%.0f\t%s\t\n", table.of, what, len(s.value),
				s.base(), s.value[len(s.value)-1], s.perHour(), perThousand, b, s.grown(), b.slack, verdict)
		}
		if p := peak[table.of]; p > 0 {
			fmt.Fprintf(w, "%s\tRSS under load, MiB\t\t\t%.1f\t\t\t\t\t\tpeak\t\n", table.of, p)
		}
	}
	_ = w.Flush() // cannot fail for a string
	t.Logf("\n%s", text.String())
}
