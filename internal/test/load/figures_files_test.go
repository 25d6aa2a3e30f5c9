//go:build real

package load

import (
	"bytes"
	"encoding/json"
	"image"
	"image/jpeg"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// This test prints the time of an upload, and asserts no speed.
// MADANG_FIGURES=1 runs it, MADANG_FIGURES=small with less data.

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
