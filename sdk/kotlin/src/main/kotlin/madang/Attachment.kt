package madang

import java.io.InputStream

/** A file for `sendFiles`. The SDK calls [content] once, off the main thread, and closes the stream. */
class Attachment(val name: String, val content: () -> InputStream) {
    constructor(name: String, bytes: ByteArray) : this(name, { bytes.inputStream() })
}

/** A file of a message in the outbox. [size] is in bytes, and [progress] goes from 0 to 1. */
data class PendingFile(val name: String, val size: Long, val progress: Double = 0.0)
