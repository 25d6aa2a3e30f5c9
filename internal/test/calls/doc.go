// Package calls tests the features of chat on whole nodes, in simulated time. A file's prefix names its part:
//
//   - desk: the tickets of a support desk.
//   - files, archive: uploads and downloads; files in exports and backups.
//   - gone: no call, topic or export returns what was erased, was deleted or has expired.
//   - hook, webhook: the extension points.
//   - push: who gets a push for a message, and when.
//   - story: each kind of entry, event and result, checked against the OpenAPI and AsyncAPI documents. The story is
//     recorded for the tests of the clients and for the examples of the reference, so after a change run: make story
package calls
