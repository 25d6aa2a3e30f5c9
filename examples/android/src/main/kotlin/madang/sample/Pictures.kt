package madang.sample

import android.graphics.Bitmap
import android.graphics.BitmapFactory
import android.util.LruCache
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import madang.MadangException
import madang.Message

/** The id of the message's first picture, once the node has stored the message. */
private val Message.pictureId get() = entry.files?.find { it.type.startsWith("image/") }?.id

/** This app attaches only pictures, so each upload is one. */
val Message.hasPicture get() = uploads.isNotEmpty() || pictureId != null

/** Pictures decodes the previews of messages. The SDK saves their bytes, so they also show offline. */
class Pictures(private val scope: CoroutineScope, private val conversation: Conversation, private val onLoaded: () -> Unit) {
    private val loading = HashSet<String>()
    private val decoded = object : LruCache<String, Bitmap>(CACHE_BYTES) {
        override fun sizeOf(key: String, value: Bitmap) = value.byteCount
    }

    /** Returns null until the picture has loaded. */
    fun of(message: Message): Bitmap? {
        val key = message.pictureId ?: message.key
        val bitmap = decoded.get(key)
        if (bitmap == null && loading.add(key)) scope.launch { load(key, message) }
        return bitmap
    }

    private suspend fun load(key: String, message: Message) {
        try {
            val feed = conversation.feed()
            val id = message.pictureId
            val bytes = (if (id == null) feed.readPending(message, 0) else feed.preview(id)) ?: return
            decoded.put(key, withContext(Dispatchers.Default) { decode(bytes) } ?: return)
            onLoaded()
        } catch (_: MadangException) {
            // The list asks again after a reconnect.
        } finally {
            loading -= key
        }
    }
}

/** A picture in the outbox has its full size, so it is scaled down while it is decoded. */
private fun decode(bytes: ByteArray): Bitmap? {
    val options = BitmapFactory.Options().apply { inJustDecodeBounds = true }
    BitmapFactory.decodeByteArray(bytes, 0, bytes.size, options)
    options.inSampleSize = maxOf(1, maxOf(options.outWidth, options.outHeight) / PREVIEW_PIXELS)
    options.inJustDecodeBounds = false
    return BitmapFactory.decodeByteArray(bytes, 0, bytes.size, options)
}

private const val CACHE_BYTES = 32 * 1024 * 1024
private const val PREVIEW_PIXELS = 480 // min length of the longer side after scaling
