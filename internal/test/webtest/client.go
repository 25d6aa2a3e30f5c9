package webtest

import "net/http"

// Client opens a new connection for each request, and closes it afterwards. Tests must not use http.DefaultClient:
// parallel tests share its connections, and every httptest.Server closes them when it stops.
var Client = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: -1}}
