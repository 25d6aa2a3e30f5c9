//go:build real

package load

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"image/jpeg"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// These tests print figures of files, and assert no speed. MADANG_FIGURES=1 runs them, MADANG_FIGURES=small with less data.

// uploaderOn logs a user in, and waits until the node at a web address accepts uploads.
func uploaderOn(t *testing.T, web, user string) webtest.Caller {
	c := webtest.Login(t, web, user, "x")
	sim.Eventually(t, "the node accepts uploads", func() bool { return c.Must(t, "GET /me/files", nil)["enabled"] == true })
	return c
}

type uploaded struct {
	ID    string
	Thumb bool
}

// uploadStream uploads to the lobby. Several goroutines may call it.
func uploadStream(t *testing.T, c webtest.Caller, body io.Reader, size int) (file uploaded) {
	req, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+c.Addr+"/api/v1/rooms/lobby/files", io.LimitReader(body, int64(size)))
	req.ContentLength = int64(size)
	req.Header.Set("Authorization", "Bearer "+c.Token)
	resp, err := webtest.Client.Do(req)
	if err != nil {
		t.Error(err)
		return file
	}
	defer resp.Body.Close()
	if answer, _ := io.ReadAll(resp.Body); resp.StatusCode != http.StatusCreated || json.Unmarshal(answer, &file) != nil {
		t.Errorf("%d %s", resp.StatusCode, answer)
	}
	return file
}

// filler is an endless body that costs the client nothing.
type filler struct{}

func (filler) Read(p []byte) (int, error) { return len(p), nil }

func quantileOf(all []time.Duration, q float64) time.Duration {
	slices.Sort(all)
	return all[int(q*float64(len(all)-1))]
}

// noisyPhoto returns a JPEG of 12 megapixels and about 3 MB.
func noisyPhoto(t *testing.T) []byte {
	photo, noise := image.NewYCbCr(image.Rect(0, 0, 4032, 3024), image.YCbCrSubsampleRatio420), rand.New(rand.NewPCG(1, 2))
	for i := range photo.Y {
		photo.Y[i] = uint8(i%4032/20 + noise.IntN(26))
	}
	for i := range photo.Cb {
		photo.Cb[i], photo.Cr[i] = uint8(100+i%2016/40), uint8(100+i/2016/30)
	}
	var b bytes.Buffer
	if err := jpeg.Encode(&b, photo, &jpeg.Options{Quality: 85}); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestFigurePhotoOnThreeNodes(t *testing.T) {
	rounds := figureSize(t, 15, 2)
	n := testcluster.StartCluster(t, 3, 0, testcluster.Options{}).Followers()[0]
	ann, photo := uploaderOn(t, n.Addr("web"), "ann"), noisyPhoto(t)
	var times []time.Duration
	for range rounds {
		began := time.Now()
		if !uploadStream(t, ann, bytes.NewReader(photo), len(photo)).Thumb {
			t.Fatal("the photo has no preview")
		}
		times = append(times, time.Since(began))
	}
	t.Logf("a photo of %.1f MB on three nodes, until the 201: median %v, slowest %v", float64(len(photo))/1e6, quantileOf(times, 0.5), quantileOf(times, 1))
}

// publishUntil sends a message every 5 ms until done is closed. It returns the times to their PUBACKs, and the peak of the
// node's resident memory in MiB.
func publishUntil(t *testing.T, n *process.Node, c *mqtttest.Client, done <-chan struct{}) (times []time.Duration, peak float64) {
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		began := time.Now()
		c.Say("lobby", "x")
		if times = append(times, time.Since(began)); len(times)%100 == 1 {
			peak = max(peak, webtest.Metric(t, "http://"+n.Ops, "process_resident_memory_bytes")/(1<<20))
		}
		select {
		case <-done:
			return times, peak
		case <-tick.C:
		}
	}
}

// TestFigureManyLargeUploads writes 10 GB to the temporary directory.
func TestFigureManyLargeUploads(t *testing.T) {
	const uploads = 100
	size := figureSize(t, 100e6, 10e6)
	n := process.Start(t, process.Build(t), t.TempDir())
	var users []webtest.Caller
	for i := range uploads {
		users = append(users, uploaderOn(t, n.Web, fmt.Sprint("u", i)))
	}
	writer := mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "writer"})
	done := make(chan struct{})
	time.AfterFunc(3*time.Second, func() { close(done) })
	idle, before := publishUntil(t, n, writer, done)

	var running sync.WaitGroup
	began, ended := time.Now(), make(chan struct{})
	for _, user := range users {
		running.Go(func() { uploadStream(t, user, filler{}, size) })
	}
	go func() { running.Wait(); close(ended) }()
	busy, peak := publishUntil(t, n, writer, ended)
	t.Logf("%d uploads of %d MB took %v: %.0f MiB more memory", uploads, size/1e6, time.Since(began), peak-before)
	t.Logf("acknowledgements: median %v and p99 %v before, %v and %v meanwhile",
		quantileOf(idle, 0.5), quantileOf(idle, 0.99), quantileOf(busy, 0.5), quantileOf(busy, 0.99))
}

func TestFigureDownloads(t *testing.T) {
	total := figureSize(t, 1000e6, 100e6)
	n, dir := testcluster.Start(t, testcluster.Options{}), t.TempDir()
	ann := uploaderOn(t, n.Addr("web"), "ann")
	reference := httptest.NewServer(http.FileServer(http.Dir(dir)))
	defer reference.Close()
	client := reference.Client() // it keeps its connections
	for _, size := range []int{100e3, 3e6, 100e6} {
		id := uploadStream(t, ann, filler{}, size).ID
		if err := os.WriteFile(filepath.Join(dir, id), make([]byte, size), 0o600); err != nil {
			t.Fatal(err)
		}
		link := "http://" + n.Addr("web") + "/api/v1" + chat.Link(t, n, ann.Token, "lobby", id)[len("GET "):]
		var times [2][]time.Duration
		for range 3 {
			for i, url := range []string{link, reference.URL + "/" + id} {
				times[i] = append(times[i], timeDownloads(t, client, url, size, total/size))
			}
		}
		ours, theirs := quantileOf(times[0], 0.5).Seconds(), quantileOf(times[1], 0.5).Seconds()
		megabytes := float64(total/size*size) / 1e6
		t.Logf("files of %d kB: %.0f MB/s by link, %.0f MB/s from http.FileServer, %.0f %%", size/1e3, megabytes/ours, megabytes/theirs, 100*theirs/ours)
	}
}

func timeDownloads(t *testing.T, client *http.Client, url string, size, count int) time.Duration {
	began := time.Now()
	for range count {
		resp, err := client.Get(url)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.Copy(io.Discard, resp.Body)
		if resp.Body.Close(); err != nil || got != int64(size) {
			t.Fatalf("%d of %d bytes: %v", got, size, err)
		}
	}
	return time.Since(began)
}
