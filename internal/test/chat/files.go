package chat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"mime/multipart"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/testcluster"
)

// Picture returns a grey PNG.
func Picture(t testing.TB, width, height int) string {
	t.Helper()
	var b bytes.Buffer
	if err := png.Encode(&b, image.NewGray(image.Rect(0, 0, width, height))); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// Form returns a multipart body and its header Content-Type. parts has pairs of a name and a content. A name such as
// "file:cat.png" makes a part with a file name.
func Form(t testing.TB, parts ...string) (body, header string) {
	t.Helper()
	var b bytes.Buffer
	form := multipart.NewWriter(&b)
	for i := 0; i < len(parts); i += 2 {
		var err error
		if name, file, ok := strings.Cut(parts[i], ":"); ok {
			_, err = form.CreateFormFile(name, file)
		} else {
			_, err = form.CreateFormField(name)
		}
		if err != nil {
			t.Fatal(err)
		}
		b.WriteString(parts[i+1])
	}
	if err := form.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String(), "Content-Type: " + form.FormDataContentType()
}

// Upload uploads a file and returns its id.
func Upload(t testing.TB, n *testcluster.Node, token, room, content string, headers ...string) string {
	t.Helper()
	var file struct{ ID string }
	if err := json.Unmarshal([]byte(MustRequest(t, n, token, "POST /rooms/"+room+"/files", content, headers...)), &file); err != nil {
		t.Fatal(err)
	}
	return file.ID
}

// SendFile uploads a file and sends a message with it. It returns the id of the file and the seq of the message.
func SendFile(t testing.TB, n *testcluster.Node, token, room, content string) (id string, seq uint64) {
	t.Helper()
	id = Upload(t, n, token, room, content)
	var posted struct{ Seq uint64 }
	if status := Post(t, n, "/rooms/"+room+"/messages", token, fmt.Sprintf(`{"files":[%q]}`, id), &posted); posted.Seq == 0 {
		t.Fatalf("a message with a file: %d", status)
	}
	return id, posted.Seq
}

// LinkIn returns the link to a file in an answer of files.links, as a line for Request; "" = none.
func LinkIn(t testing.TB, answer, id string) string {
	t.Helper()
	var got struct {
		Links map[string]struct{ URL string }
	}
	if err := json.Unmarshal([]byte(answer), &got); err != nil {
		t.Fatal(err)
	}
	if path, ok := strings.CutPrefix(got.Links[id].URL, "/api/v1"); ok {
		return "GET " + path
	}
	return ""
}

// Link asks for the link to a file; see LinkIn.
func Link(t testing.TB, n *testcluster.Node, token, room, id string, headers ...string) string {
	t.Helper()
	return LinkIn(t, Request(t, n, token, "POST /rooms/"+room+"/links", fmt.Sprintf(`{"ids":[%q]}`, id), headers...).Body, id)
}
