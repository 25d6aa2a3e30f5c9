package alert

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestFaultsOfOneNode(t *testing.T) {
	for name, c := range map[string]struct {
		facts Facts
		grace time.Duration
	}{
		DiskLow:             {Facts{IsDiskLow: true}, 0},
		MemoryLow:           {Facts{IsMemoryLow: true}, 0},
		DiskSlow:            {Facts{IsDiskSlow: true}, 0},
		DiskStalled:         {Facts{IsDiskStalled: true}, 0},
		CertificateExpiring: {Facts{Certificates: []string{"Renew it."}}, 0},
		JWKSOld:             {Facts{HasKeySet: true}, 30},
		LogFailing:          {Facts{LogError: errors.New("broken pipe")}, 5},
		ReloadFailed:        {Facts{ReloadError: errors.New("line 3")}, 0},
	} {
		story(t, name, 1, func(w *world) {
			w.startAll()
			w.change(func() { w.nodes["n1"].facts = c.facts })
			w.expect(c.grace, c.grace+5, "n1 firing "+name+" n1")
			w.expectList("n1", "["+name+"/n1] []")
			w.stop("n1")
			w.start("n1")
			w.expectNone(100)
			w.change(func() { w.nodes["n1"].facts = Facts{} })
			w.expect(10, 15, "n1 resolved "+name+" n1")
			w.expectNone(100)
		})
	}
}

func TestDelivery(t *testing.T) {
	story(t, "again after four hours", 1, func(w *world) {
		w.nodes["n1"].facts.IsDiskLow = true
		w.start("n1")
		w.expect(0, 1, "n1 firing disk_low n1")
		w.expect(4*3600-3, 4*3600+5, "n1 firing disk_low n1")
	})
	story(t, "the fault ends while the server is down", 1, func(w *world) {
		w.isDown, w.nodes["n1"].facts.IsDiskLow = true, true
		w.startAll()
		w.change(func() { w.nodes["n1"].facts.IsDiskLow = false })
		w.expectNone(600)
		w.change(func() { w.isDown = false })
		if got := w.expect(0, 75, "n1 firing disk_low n1", "n1 resolved disk_low n1"); got[0].state != firing {
			w.t.Error("the end came first")
		}
	})
	story(t, "the queue is bounded", 1, func(w *world) {
		m := w.open("n1")
		for i := range 3 * queueSize {
			m.enqueueLocked(byMail, &notice{Alert: Alert{Since: int64(i)}}, nil)
		}
		if items := m.queues[byMail].items; len(items) != queueSize || items[0].notice.Since != 2*queueSize {
			w.t.Errorf("%d notices wait, from %d on", len(items), items[0].notice.Since)
		}
	})
	story(t, "the disk hangs", 1, func(w *world) {
		w.nodes["n1"].file.hang = make(chan struct{})
		defer close(w.nodes["n1"].file.hang)
		w.startAll()
		w.change(func() { w.nodes["n1"].facts.IsDiskStalled = true })
		w.expect(0, 5, "n1 firing disk_stalled n1")
		w.expectNone(100)
	})
	story(t, "the file is damaged", 1, func(w *world) {
		w.nodes["n1"].file.content, w.nodes["n1"].facts.IsDiskLow = []byte(`{"running":tr`), true
		w.start("n1")
		w.expect(0, 60, "n1 firing disk_low n1")
	})
}

func TestErrorSummary(t *testing.T) {
	story(t, "one in 15 minutes", 1, func(w *world) {
		w.startAll()
		log := w.nodes["n1"].log
		log.Warn("a warning")
		log.Error("covered", "alert", DiskLow)
		log.With("component", "raft").Error("failed to flush response")
		w.expectNone(60)
		log.With("component", "store").Error("read a user", "user", "alice")
		if n := w.expect(0, 5, "n1 firing error n1")[0]; strings.Contains(n.Text, "alice") || n.detail != "user=alice" {
			w.t.Errorf("text %q, detail %q", n.Text, n.detail)
		}
		w.expectList("n1", "[error/n1] []")
		log.Error("read a user")
		log.Error("read a user")
		w.change(func() { w.nodes["n1"].facts.Panics = 3 })
		const want = `Recovered panics: 3. Errors in the log: 2, such as "read a user".`
		if n := w.expect(895, 900, "n1 firing error n1")[0]; n.Text != want {
			w.t.Errorf("the text is %q", n.Text)
		}
		w.expectNone(1000)
		w.expectList("n1", "[] []")
	})
}

func TestRestarts(t *testing.T) {
	story(t, "a loop of crashes", 1, func(w *world) {
		w.startAll()
		for range 20 {
			w.kill("n1")
			w.wait(5 * time.Second)
			w.start("n1")
		}
		w.expect(0, 1, "n1 firing node_restarted n1")
		w.expect(905, 915, "n1 resolved node_restarted n1")
	})
	story(t, "a short crash in a cluster", 3, func(w *world) {
		w.startAll()
		w.kill("n2")
		w.wait(5 * time.Second)
		w.start("n2")
		w.expect(28, 34, "n2 firing node_restarted n2")
	})
	story(t, "a loop of failures", 1, func(w *world) {
		for range 10 {
			w.start("n1")
			w.nodes["n1"].ReportFailure(errors.New("damaged"))
			w.kill("n1")
			w.open("n1").ReportFailure(errors.New("the port is in use"))
		}
		if n := w.expect(0, 1, "n1 firing node_failed n1")[0]; n.detail != "damaged" {
			w.t.Errorf("the detail is %q", n.detail)
		}
	})
	story(t, "a loop on a read-only disk", 1, func(w *world) {
		w.nodes["n1"].file.err = errors.New("read-only")
		w.start("n1")
		w.wait(stableAfter)
		w.nodes["n1"].ReportFailure(errors.New("read-only"))
		w.kill("n1")
		for range 10 {
			w.open("n1").ReportFailure(errors.New("read-only"))
		}
		w.expect(0, 1, "n1 firing node_failed n1")
	})
}
