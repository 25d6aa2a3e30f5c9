package madang.client

import com.hivemq.client.mqtt.MqttGlobalPublishFilter
import com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE
import com.hivemq.client.mqtt.exceptions.MqttEncodeException
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException
import org.json.JSONArray
import org.json.JSONObject
import java.net.HttpURLConnection
import java.net.URI
import java.util.UUID
import java.util.concurrent.Executors
import java.util.concurrent.Future
import java.util.concurrent.TimeUnit.MILLISECONDS
import kotlin.concurrent.thread

enum class Status { OFFLINE, ONLINE, PAUSED, LOGGED_OUT }

data class Room(val id: String, val name: String, val unread: Int, val last: String?)

data class State(val status: Status, val rooms: List<Room>, val messages: List<Message>, val unsent: List<Unsent>)

/** Chat keeps one user connected. Any thread can call it; it works and calls back on its own thread. It starts paused. */
class Chat(val login: Login, val broker: URI, store: Store, val onProblem: (String) -> Unit, val onChange: (State) -> Unit) {
    private val worker = Executors.newSingleThreadScheduledExecutor()
    private val me = login.user
    private val outbox = Outbox(store, "outbox ${login.url} $me")
    private var rooms = HashMap<String, JSONObject>()
    private val read = HashMap<String, Long>() // the marks of this device
    private val held = ArrayList<() -> Unit>() // events that wait for the list of rooms
    private var timeline: Timeline? = null
    private var link: Link? = null
    private var attempt: Future<*>? = null
    private var failures = 0
    private var isWanted = false // in the foreground
    private var status = Status.PAUSED
    private var shown: State? = null
    private val online get() = link.takeIf { status == Status.ONLINE }

    /** resume connects at once, or checks the open connection. Call it in the foreground, and for a new network (rule 7). */
    fun resume() = act {
        isWanted = true
        online?.call("whoami", json(), 5000) ?: connect()
    }

    /** pause disconnects when the broker has answered all that is in flight (rule 8). */
    fun pause() = act { isWanted = false }

    /** forget deletes the outbox and ends the chat. Call Login.logOut after it (rule 4). */
    fun forget() = act {
        status = Status.LOGGED_OUT
        outbox.items = emptyList()
        rooms.clear()
        timeline = null
        link?.close()
    }

    fun open(room: String) = act {
        require(room.matches(Regex("[\\w.:@=|~-]+"))) { "$room is not the id of a room." }
        timeline?.let { if (it.room != room) online?.unsubscribe("rooms/${it.room}/msg/#") }
        timeline = Timeline(room, onProblem).apply { online?.let(::follow) }
    }

    fun send(text: String) = write("text", json("data" to json("text" to text)))
    fun edit(seq: Long, text: String) = write("edit", json("target" to seq, "data" to json("text" to text)))
    fun delete(seq: Long) = write("delete", json("target" to seq, "data" to json()))
    fun retry(cid: String) = act { outbox.change(cid) { it.copy(refusal = null, at = System.currentTimeMillis()) } }
    fun discard(cid: String) = act { outbox.change(cid) { it.takeIf { it.refusal == null } } }

    /** markRead takes the newest message on the screen. The chat may have newer ones by now (rule 21). */
    fun markRead(message: Message) = act {
        read[message.room] = maxOf(message.seq, read[message.room] ?: 0)
        sendMark(message.room)
    }

    private fun write(type: String, envelope: JSONObject) =
        act { outbox.add(checkNotNull(timeline) { "Open a room first." }.room, type, envelope) }

    private fun act(task: () -> Unit) = later(0, task)

    /** later runs a task on the chat's thread, and then reports the state. */
    private fun later(ms: Long, task: () -> Unit): Future<*> = worker.schedule({
        runCatching(task).onFailure { onProblem(it.message ?: "$it") }
        if (!isWanted && !outbox.isSending && link?.isIdle != false) link?.close()
        if (link == null && status != Status.LOGGED_OUT) status = if (isWanted) Status.OFFLINE else Status.PAUSED
        val list = rooms.values.sortedByDescending { it.optJSONObject("last")?.optLong("ts") }.map {
            Room(it.getString("room"), it.optString("name"), it.optInt("unread"), it.optJSONObject("last")?.optString("text"))
        }
        val state = State(status, list, timeline?.messages.orEmpty(), timeline?.lacking(outbox.items) ?: outbox.items)
        if (state != shown) onChange(state.also { shown = it })
    }, ms, MILLISECONDS)

    private fun connect(mustRenew: Boolean = false) {
        link?.close()
        attempt?.cancel(false)
        if (!isWanted || status == Status.LOGGED_OUT) return
        status = Status.OFFLINE
        val next = Link(broker, ::later) { isRefused ->
            link = null
            held.clear()
            outbox.use(null)
            val longest = minOf(30_000L, 500L shl minOf(failures++, 6)) // rule 6
            if (isRefused && mustRenew) status = Status.LOGGED_OUT // rule 3
            attempt = later(if (isRefused) 0 else (0..longest).random()) { connect(mustRenew = isRefused) }
        }
        link = next
        withToken(next, mustRenew) { token ->
            next.open(token, ::received) { next.subscribe("me/#") { next.subscribe("rooms/+/head") { loadRooms(next) } } }
        }
    }

    private fun withToken(link: Link, mustRenew: Boolean, use: (String) -> Unit) = thread {
        val token = runCatching { login.token(mustRenew) }
        link.after(0) {
            if (token.exceptionOrNull() is Refused) status = Status.LOGGED_OUT
            token.fold(use) { link.close() }
        }
    }

    /** loadRooms replaces the list, then starts all that has waited for a connection (rules 5 and 9). */
    private fun loadRooms(link: Link, after: String? = null, earlier: List<JSONObject> = emptyList()) {
        link.call("rooms.list", json("sort" to "newest", "limit" to 1000, "after" to after)) { page ->
            val all = earlier + (page ?: return@call link.close()).getJSONArray("rooms").objects()
            if (page.getBoolean("more")) return@call loadRooms(link, page.getString("next"), all)
            rooms = all.associateByTo(HashMap()) { it.getString("room") }
            status = Status.ONLINE
            failures = 0
            held.forEach { it() }
            timeline?.follow(link)
            outbox.use(link)
            read.keys.forEach(::sendMark)
        }
    }

    private fun sendMark(room: String) {
        val seq = read[room]?.takeIf { it > (rooms[room]?.optLong("read") ?: Long.MAX_VALUE) } ?: return
        online?.call("read", json("room" to room, "seq" to seq)) { it?.let(::marked) }
    }

    private fun marked(mark: JSONObject) = rooms[mark.getString("room")]?.takeIf { mark.optLong("seq") >= it.optLong("read") }
        ?.put("read", mark.optLong("seq"))?.put("unread", mark.getInt("unread"))

    /** headed shows the newest message and estimates the unread count. In a small room the broker corrects it (rule 21). */
    private fun headed(room: String, head: JSONObject) {
        val row = rooms[room]?.takeIf { head.getLong("seq") > it.getLong("head") } ?: return
        val isRead = head.optJSONObject("from")?.opt("user") == me || head.getLong("seq") <= row.optLong("read")
        val added = if (isRead) 0 else head.optInt("n") - row.getInt("n")
        row.put("head", head.get("seq")).put("n", head.optInt("n")).put("last", head).put("unread", row.optInt("unread") + added)
        if (row.getInt("members") <= 100) link?.publish("rooms/$room/read", "${json("delivered" to head.get("seq"))}")
    }

    private fun received(path: List<String>, event: JSONObject) {
        val link = online ?: return held.plusAssign { received(path, event) }
        val room = event.optString("room")
        val open = timeline?.takeIf { it.room == room }
        val isExpiring = path[0] == "me" && event.opt("code") == "token_expiring" // rule 2
        if (isExpiring) withToken(link, mustRenew = true) { link.call("auth.renew", json("token" to it)) }
        when (if (path[0] == "me") path[1] else path[2]) {
            "msg" -> open?.arrive(event)
            "head" -> headed(path[1], event)
            "rooms" -> if (event.has("removed")) rooms.remove(room) else rooms[room] = event
            "read" -> marked(event)
            "sync" -> if (event.optBoolean("gap")) open?.loadPage(link)
            "ack", "error" -> outbox.answered(event) { open?.acked?.put(event.getLong("seq"), it) }
        }
    }
}

data class Message(val room: String, val seq: Long, val by: String, val text: String?, val edited: Boolean, val deleted: Boolean)

/** Timeline has the messages of the open room. */
internal class Timeline(val room: String, private val onProblem: (String) -> Unit) {
    private val rows = sortedMapOf<Long, JSONObject>()
    private var held: MutableList<JSONObject>? = null // live entries that wait for a page
    private var seen = 0L
    val acked = sortedMapOf<Long, Unsent>() // own items by seq, until their entries come
    val messages get() = rows.map { (seq, row) ->
        val text = row.optJSONObject("data")?.opt("text") as? String // data can be any JSON (rule 15)
        Message(room, seq, row.getJSONObject("from").getString("user"), text, row.has("edited"), row.has("deleted"))
    }

    /** follow subscribes, then loads what is missing. It runs once on each connection (rules 10 and 12). */
    fun follow(link: Link) {
        held = mutableListOf()
        link.subscribe("rooms/$room/msg/#") { if (seen == 0L) loadPage(link) else sync(link) }
    }

    /** loadPage replaces the messages by the newest page. Of two loads at a time, the later one counts. */
    fun loadPage(link: Link) {
        val waiting = held.orEmpty().toMutableList().also { held = it }
        link.call("history", json("room" to room, "limit" to 50)) { page ->
            if (held !== waiting) return@call
            if (page == null && !room.startsWith("dm~")) onProblem("Cannot read $room. Join it, or ask for an invitation.")
            rows.clear()
            page?.getJSONArray("messages")?.objects()?.associateByTo(rows) { it.getLong("seq") }
            seen = page?.getLong("head") ?: 0
            release()
        }
    }

    private fun sync(link: Link) = link.call("sync", json("rooms" to json(room to seen), "limit" to 1000)) { result ->
        val part = result?.getJSONArray("rooms")?.optJSONObject(0)
        if (part == null || part.optBoolean("gap") || !part.optBoolean("live")) return@call loadPage(link) // rule 13
        part.getJSONArray("messages").objects().forEach(::fold)
        release()
    }

    fun arrive(entry: JSONObject) = held?.add(entry) ?: fold(entry)

    private fun release() = held.also { held = null }?.forEach(::fold)

    /** fold applies an entry once (rule 11). */
    private fun fold(entry: JSONObject) {
        if (entry.getLong("seq") <= seen) return
        seen = entry.getLong("seq")
        val target = rows[entry.optLong("target")]
        when (entry.getString("type")) {
            "edit" -> target?.put("data", entry.opt("data"))?.put("edited", true)
            "delete" -> target?.put("data", json())?.put("deleted", true)?.remove("edited")
            "reaction", "system" -> {}
            else -> rows[seen] = entry
        }
        if (rows.size > 1000) rows.remove(rows.firstKey())
    }

    /** lacking returns the own items that have no row yet. An entry can come before or after its me/ack (rule 17). */
    fun lacking(unsent: List<Unsent>) = acked.apply { headMap(seen + 1).clear() }.values +
        unsent.filter { item -> rows.values.none { it.opt("cid") == item.cid } }
}

/** Unsent is a message, an edit or a deletion that the broker has not stored. With a refusal it waits for the user. */
data class Unsent(val cid: String, val room: String, val type: String, val payload: String, val at: Long, val refusal: String?)

/** Outbox stores each item before it sends it, and always sends the same bytes (rule 16). */
internal class Outbox(private val store: Store, private val key: String) {
    private val sending = HashMap<String, Unsent?>() // by room; null while the room waits for retry_after
    private val temporary = listOf("slow_mode", "rate_limited", "no_quorum", "storage_full", "outcome_unknown")
    private var link: Link? = null
    private val Unsent.topic get() = "rooms/$room/send/$type"
    val isSending get() = sending.values.any { it != null }
    var items = store[key].orEmpty().lines().filter { it != "" }.map(::JSONArray).map {
        Unsent(it.getString(0), it.getString(1), it.getString(2), it.getString(3), it.getLong(4), it.opt(5) as? String)
    }
        set(all) {
            val rows = all.map { JSONArray(listOf(it.cid, it.room, it.type, it.payload, it.at, it.refusal)) }
            store[key] = rows.joinToString("\n").ifEmpty { null }
            field = all
            all.map { it.room }.distinct().forEach(::sendNext)
        }

    fun use(link: Link?) {
        this.link = link
        sending.clear()
        items.map { it.room }.distinct().forEach(::sendNext)
    }

    fun add(room: String, type: String, envelope: JSONObject) {
        val cid = UUID.randomUUID().toString()
        items += Unsent(cid, room, type, envelope.put("cid", cid).toString(), System.currentTimeMillis(), null)
    }

    fun change(cid: String, to: (Unsent) -> Unsent?) {
        items = items.mapNotNull { if (it.cid == cid) to(it) else it }
    }

    /** answered takes an event of me/ack or me/error. */
    fun answered(event: JSONObject, onStored: (Unsent) -> Unit) {
        val item = sending.values.filterNotNull().find {
            if (event.has("cid")) it.cid == event.get("cid") else "chat/${it.topic}" == event.opt("topic")
        } ?: return
        val code = event.opt("code") as? String ?: return finish(item.also(onStored), null)
        if (code !in temporary) return finish(item, code) // rule 19
        sending[item.room] = null // rule 18
        link?.after((event.optDouble("retry_after", 2.0) * 1000).toLong()) {
            sending.remove(item.room)
            sendNext(item.room)
        }
    }

    private fun finish(item: Unsent, refusal: String?) {
        sending.remove(item.room)
        change(item.cid) { if (refusal == null) null else it.copy(refusal = refusal) }
    }

    /** sendNext keeps one item of a room in flight (rule 17). */
    private fun sendNext(room: String) {
        val link = link?.takeIf { room !in sending } ?: return
        val item = items.find { it.room == room && it.refusal == null } ?: return
        if (System.currentTimeMillis() - item.at > 72 * 3_600_000) return finish(item, "too_old") // rule 20
        sending[room] = item
        link.after(10_000) { if (sending[room] === item) link.call("whoami", json(), 5000) } // rule 7
        link.publish(item.topic, item.payload).whenComplete { result, thrown ->
            if ((thrown ?: result.error.orElse(null)) is MqttEncodeException) link.after(0) { finish(item, "too_large") }
        }
    }
}

/** Link is one connection with a clean session and a new client id (rule 5). After its end it reports nothing more. */
internal class Link(broker: URI, val later: (Long, () -> Unit) -> Future<*>, val onClosed: (isRefused: Boolean) -> Unit) {
    private val calls = HashMap<Int, (JSONObject) -> Unit>()
    private var lastID = 0
    private var isClosed = false
    val isIdle get() = calls.isEmpty()
    private val client = Mqtt5Client.builder().identifier("${UUID.randomUUID()}").serverHost(broker.host).serverPort(broker.port)
        .let { if (broker.scheme == "mqtts") it.sslWithDefaultConfig() else it }
        .addDisconnectedListener { event ->
            val reason = (event.cause as? Mqtt5ConnAckException)?.mqttMessage?.reasonCode?.code
            after(0) { close(isRefused = reason in listOf(0x86, 0x87, 0x8A)) }
        }.buildAsync()

    fun after(ms: Long, task: () -> Unit) = later(ms) { if (!isClosed) task() }

    fun open(token: String, onPacket: (List<String>, JSONObject) -> Unit, onOpened: () -> Unit) {
        client.publishes(MqttGlobalPublishFilter.ALL) { packet ->
            val path = packet.topic.levels.drop(1)
            val isReply = path == listOf("me", "reply")
            val event = JSONObject(String(packet.payloadAsBytes).ifEmpty { return@publishes })
            after(0) { if (isReply) calls.remove(event.optInt("id"))?.invoke(event) else onPacket(path, event) }
        }
        client.connectWith().simpleAuth().username("-").password(token.toByteArray()).applySimpleAuth().send()
            .thenRun { later(0) { if (isClosed) client.disconnect() else onOpened() } }
    }

    fun close(isRefused: Boolean = false) {
        if (isClosed) return
        isClosed = true
        client.disconnect()
        onClosed(isRefused)
    }

    /** subscribe waits for the SUBACK, because HiveMQ can send a later PUBLISH before the SUBSCRIBE. */
    fun subscribe(filter: String, then: () -> Unit) {
        val silence = after(15_000) { close() }
        client.subscribeWith().topicFilter("chat/$filter").qos(AT_LEAST_ONCE).send()
            .whenComplete { _, _ -> after(0) { if (silence.cancel(false)) then() } }
    }

    fun unsubscribe(filter: String) = client.unsubscribeWith().topicFilter("chat/$filter").send()

    fun publish(topic: String, payload: String) =
        client.publishWith().topic("chat/$topic").qos(AT_LEAST_ONCE).payload(payload.toByteArray()).send()

    /** call closes the connection if no reply comes in time (rule 7). The result is null after a refusal. */
    fun call(name: String, params: JSONObject, limit: Long = 15_000, then: (JSONObject?) -> Unit = {}) {
        val silence = after(limit) { close() }
        calls[++lastID] = { if (silence.cancel(false)) then(it.optJSONObject("result")) }
        publish("me/rpc/$name", json("id" to lastID, "params" to params).toString())
    }
}

/** Store keeps texts across restarts. `set` returns when the text is on disk; null deletes it. */
interface Store {
    operator fun get(key: String): String?
    operator fun set(key: String, value: String?)
}

/** Refused means that only a new login with the password can help. */
class Refused(message: String) : Exception(message)

internal fun json(vararg fields: Pair<String, Any?>) = JSONObject().apply { for ((key, value) in fields) put(key, value) }

internal fun JSONArray.objects() = List(length(), ::getJSONObject)

/** Login has the token and the renewal secret of this device (rule 1). Its functions block, so keep them off the main thread. */
class Login(val url: String, private val secrets: Store) {
    private val saved get() = JSONObject(secrets["login"] ?: throw Refused("Log in again."))
    val user: String? get() = secrets["login"]?.let { JSONObject(it).getString("user") }

    @Synchronized fun logIn(user: String, password: String) {
        val device = secrets["device"] ?: "Android ${UUID.randomUUID()}".also { secrets["device"] = it }
        secrets["login"] = "${post("login", json("user" to user, "password" to password, "device" to device)).put("user", user)}"
    }

    /** logOut ends the login on the broker. Without a network it throws and keeps the secret, so call it again later (rule 4). */
    @Synchronized fun logOut() {
        runCatching { post("logout", json(), token(mustRenew = true)) }.onFailure { if (it !is Refused) throw it }
        secrets["login"] = null
    }

    @Synchronized internal fun token(mustRenew: Boolean): String {
        if (mustRenew || saved.getLong("expires_at") < System.currentTimeMillis() + 60_000) {
            secrets["login"] = post("renew", json("renewal" to saved.optString("renewal"))).put("user", user).toString()
        }
        return saved.getString("token")
    }

    private fun post(path: String, body: JSONObject, token: String? = null): JSONObject {
        val http = URI("$url/api/v1/auth/$path").toURL().openConnection() as HttpURLConnection
        http.connectTimeout = 15_000
        http.readTimeout = 15_000
        http.doOutput = true
        http.setRequestProperty("Content-Type", "application/json")
        if (token != null) http.setRequestProperty("Authorization", "Bearer $token")
        http.outputStream.use { it.write(body.toString().toByteArray()) }
        if (http.responseCode in listOf(401, 403)) throw Refused("The server has refused the login. Log in again.")
        check(http.responseCode < 300) { "The server answered ${http.responseCode}. Try again later." }
        return JSONObject(http.inputStream.reader().use { it.readText() })
    }
}
