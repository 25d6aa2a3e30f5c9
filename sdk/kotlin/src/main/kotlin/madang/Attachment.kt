package madang

import java.io.InputStream

/**
 * A file for `sendFiles`. The SDK calls [content] once, off the main thread, and closes the stream.
 * [original] keeps the metadata of a photo or video. Without it, the node refuses one whose location it cannot remove.
 */
class Attachment(val name: String, val original: Boolean, val content: () -> InputStream) {
    constructor(name: String, content: () -> InputStream) : this(name, false, content)

    constructor(name: String, bytes: ByteArray, original: Boolean = false) : this(name, original, { bytes.inputStream() })
}

/** A file of a message in the outbox. [size] is in bytes, and [progress] goes from 0 to 1. */
data class PendingFile(val name: String, val size: Long, val progress: Double = 0.0)
