package madang

import java.io.File
import java.net.URLDecoder
import java.net.URLEncoder
import java.nio.file.Files
import java.nio.file.StandardCopyOption

/** DirectoryStore has one file for each key, and replaces it atomically. */
internal class DirectoryStore(private val dir: File) : Store {
    @Volatile var writtenBytes = 0L
    private val next = File(dir, "next").apply { delete() }

    private fun fileOf(key: String) = File(dir, URLEncoder.encode(key, "UTF-8"))

    override fun keys() = (dir.list()!!.toList() - next.name).map { URLDecoder.decode(it, "UTF-8") }

    override fun get(key: String) = fileOf(key).takeIf { it.exists() }?.readText()

    override fun set(key: String, value: String?) {
        if (value == null) {
            fileOf(key).delete()
            return
        }
        writtenBytes += (key + value).toByteArray().size
        next.writeText(value)
        Files.move(next.toPath(), fileOf(key).toPath(), StandardCopyOption.ATOMIC_MOVE)
    }
}
