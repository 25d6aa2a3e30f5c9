package s3

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"time"

	"github.com/minio/minio-go/v7"
)

// Delete removes an object. A missing object is not an error.
func (b *Bucket) Delete(ctx context.Context, name string) error {
	var isOnlyHidden bool
	err := b.client.Load().RemoveObject(context.WithValue(ctx, markerKey{}, &isOnlyHidden), b.bucket, b.prefix+name, minio.RemoveObjectOptions{})
	if err = b.explain("delete from", err); errors.Is(err, fs.ErrNotExist) { // the answer of Google Cloud Storage
		return nil
	}
	if err != nil || !isOnlyHidden || b.config.KeptVersions == nil {
		return err
	}
	err = b.deleteVersions(ctx, b.prefix+name)
	if isFinal(err) { // a repeat would only add another delete marker
		b.warn.Do(func() { b.config.KeptVersions(b.explain("delete versions from", err)) })
		return nil
	}
	return b.explain("delete versions from", err)
}

// deleteVersions removes all versions and delete markers of an object.
func (b *Bucket) deleteVersions(ctx context.Context, key string) error {
	ctx, cancel := context.WithTimeoutCause(ctx, time.Minute, errStalled)
	defer cancel()
	client := b.client.Load()
	for o := range b.objects(ctx, minio.ListObjectsOptions{Prefix: key, Recursive: true, WithVersions: true}) {
		err := o.Err
		if err == nil && o.Key == key {
			err = client.RemoveObject(ctx, b.bucket, key, minio.RemoveObjectOptions{VersionID: o.VersionID})
		}
		if err != nil {
			return err
		}
	}
	return context.Cause(ctx) // the iterator can end early without an error
}

// isFinal reports whether the S3 server itself has refused a request, and will refuse it again.
func isFinal(err error) bool {
	answer, _ := errors.AsType[minio.ErrorResponse](err)
	isRefused := answer.StatusCode/100 == 4 && answer.StatusCode != http.StatusTooManyRequests
	return answer.XMLName.Local != "" && (isRefused || answer.StatusCode == http.StatusNotImplemented)
}

// markerKey is the key of a *bool in the context of a request. It becomes true if the server has only hidden the object.
type markerKey struct{}

// markerTransport reads the header that RemoveObject of minio-go does not return.
type markerTransport struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t markerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := t.RoundTripper.RoundTrip(r)
	if isOnlyHidden, ok := r.Context().Value(markerKey{}).(*bool); ok && err == nil {
		*isOnlyHidden = answer.Header.Get("X-Amz-Delete-Marker") == "true"
	}
	return answer, err
}
