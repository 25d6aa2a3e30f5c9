package madang

import kotlinx.coroutines.sync.Semaphore
import kotlinx.serialization.json.JsonObject
import kotlinx.serialization.json.jsonObject
import kotlinx.serialization.json.jsonPrimitive
import madang.api.Call
import madang.api.Problem
import madang.api.decode
import madang.api.json
import madang.api.string
import java.io.InputStream
import java.net.URLEncoder

/** Api makes requests over HTTP. It uses a node of the cluster that serves the namespace. */
internal class Api(val nodes: Nodes, private val platform: Platform) {
    val uploadSlots = Semaphore(UPLOAD_SLOTS)
    val uploads get() = UPLOAD_SLOTS - uploadSlots.availablePermits // that are running

    suspend fun get(path: String, token: String) = request(path, token, JSON_TYPE, null)

    suspend fun post(path: String, body: JsonObject, token: String? = null) =
        request(path, token, JSON_TYPE) { "$body".byteInputStream() }

    /** Makes the call history or sync. Another node may answer, so it must have all acknowledged entries. */
    suspend fun readEntries(call: Call<*>, token: String): JsonObject {
        if (call.name == "sync") return post("/sync?consistency=strong", call.params, token)
        val params = call.params.mapValues { URLEncoder.encode(it.value.jsonPrimitive.content, "UTF-8") }
        val query = (params - "room").entries.joinToString("") { "&${it.key}=${it.value}" }
        return get("/rooms/${params["room"]}/messages?consistency=strong$query", token)
    }

    suspend fun upload(path: String, token: String, type: String, content: ByteArray): JsonObject = try {
        request(path, token, type) { content.inputStream() }
    } catch (error: MadangException.BadRequest) {
        // Only this text tells a body that the network has cut from a damaged file.
        val isCut = error.problem.status == 408L || error.problem.detail.orEmpty().startsWith("The body is incomplete")
        throw if (isCut) offline("the request was cut") else error
    }

    private suspend fun request(path: String, token: String?, type: String, body: (() -> InputStream)?): JsonObject {
        repeat(3) {
            nodes.reach()
            val url = nodes.url
            val (text, isSuccess) = try {
                platform.request("$url/api/v1$path", token, type, body)
            } catch (error: MadangException) {
                if (error.isTemporary) nodes.failed(url)
                throw error
            }
            val answer = runCatching { json.parseToJsonElement(text).jsonObject }.getOrNull()
            if (answer != null && isSuccess) return answer
            if (answer?.string("code") == null) {
                nodes.failed(url)
                throw offline("$url has sent another page") // as a captive portal does
            }
            val problem = answer.decode<Problem>()
            if (problem.code in listOf("no_quorum", "outcome_unknown")) nodes.failed(url) // The node may be cut off.
            if (problem.code != "moved" || !nodes.follow(problem.location.orEmpty())) throw problem.toException()
        }
        throw offline("the clusters refer to each other")
    }
}

private const val UPLOAD_SLOTS = 4 // the default of limits.uploads_per_user
