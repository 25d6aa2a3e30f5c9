package madang

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.Job
import kotlinx.coroutines.async
import kotlinx.coroutines.awaitAll
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import kotlinx.coroutines.withTimeoutOrNull
import kotlinx.serialization.json.encodeToJsonElement
import madang.api.Calls
import madang.api.elementOf
import madang.api.json
import madang.api.string
import java.io.File
import java.util.Base64
import java.util.concurrent.ConcurrentHashMap

/** The app that the shared scenarios drive; web/test/sdks/app.mjs has its protocol. */
internal class RiderApp(private val scope: CoroutineScope, url: String, dir: File, private val token: String) {
    private val platform = Platform()
    private val store = DirectoryStore(dir)
    private val chat = Chat(url, store, store, true, { token }, platform)
    private var openRoom: Room? = null
    private var openFeed: Feed? = null
    private val room get() = openRoom!!
    private val feed get() = openFeed!!
    private lateinit var thread: MessageThread
    private var cheering: Job? = null
    private val cheers = ConcurrentHashMap<String, Long>()
    private var formerMessages = emptyMap<String, Message>()

    @Volatile private var presence: Presence? = null

    suspend fun answer(action: String, text: String): String {
        chat.status.first { it != Status.STARTING }
        val answer = try {
            val result = if (act(action, text)) null else look(action, text)
            withContext(platform.dispatcher) {} // waits for the methods that return before their work is done
            "done" to result
        } catch (error: MadangException) {
            "failed" to error.code
        } catch (_: IllegalArgumentException) {
            "failed" to "bad_payload"
        }
        return elementOf(mapOf(answer)).toString()
    }

    /** Performs an action without a result, and returns false for any other. */
    private suspend fun act(action: String, text: String): Boolean {
        when (action) {
            "logIn" -> if (text.isEmpty()) chat.logIn(userOfToken()) else chat.logIn(text, "x")
            "logInAsGuest" -> chat.logInAsGuest()
            "signUp" -> chat.signUp(text, "a long password 1")
            "setAvatar" -> chat.setAvatar(File(text).readBytes())
            "logOut" -> chat.logOut()
            "resume" -> chat.resume()
            "pause" -> pause()
            "open" -> show(chat.open(text))
            "openDirect" -> show(chat.openDirect(text))
            "openFeed" -> openFeed(text.substringBefore(" "), text.substringAfter(" ", ""))
            "send" -> room.send(text)
            "attach" -> attach(File(text.substringBefore(" ")), text.substringAfter(" "))
            "attachAndSend" -> attachAndSend(File(text))
            "retry" -> room.retry(find(text))
            "edit" -> room.edit(find(text), "edited $text")
            "delete" -> room.delete(find(text))
            "react" -> room.react(find(text), "👍")
            "read" -> room.markRead(find(text))
            "type" -> room.type()
            "cheer" -> room.cheer(text)
            "loadOlder" -> room.loadOlder()
            "older" -> feed.loadOlder()
            "newer" -> feed.loadNewer()
            "toNewest" -> feed.jumpToNewest()
            "openThread" -> thread = room.openThread(find(text).seq)
            "reply" -> thread.send(text)
            "readThread" -> thread.markRead(find(text))
            "watch" -> scope.launch(Dispatchers.Unconfined) { chat.presence(text).collect { presence = it } }
            "push" -> chat.setPushToken("apns", text)
            "pinRoom" -> chat.call(Calls.listSet(room = text, pinned = true))
            "silenceRoom" -> chat.call(Calls.pushRoom(room = text, notify = "none"))
            else -> return false
        }
        return true
    }

    private suspend fun look(part: String, text: String): Any? = when (part) {
        "join" -> chat.call(Calls.roomJoin(room = text)).role
        "block" -> chat.call(Calls.blocksAdd(user = text)).user
        "sendFile" -> sendFile(File(text))
        "upload" -> coroutineScope { text.split(" ").map { async { upload(File(it)) } }.awaitAll() }
        "cancel" -> room.cancel(find(text))
        "status" -> chat.status.value.let { if (it == Status.LOGGED_OUT) "loggedOut" else it.name.lowercase() }
        "user" -> chat.user.value
        "isBusy" -> chat.isBusy.value
        "isBehind" -> chat.isBehind.value
        "lastError" -> (chat.problem.value as? MadangException)?.code
        "rooms" -> json.encodeToJsonElement(chat.rooms.value)
        "roomList" -> chat.roomList.value.map { listOf(it.room.room, it.waiting, it.refused) }
        "badge" -> chat.badge.value
        "peerAvatar" -> chat.rooms.value.find { it.room == text }?.peer?.avatar?.let(chat::avatarUrl)
        "unsent" -> chat.unsent.value
        "written" -> store.writtenBytes
        "isCurrent" -> room.isCurrent.value
        "texts" -> having(Delivery.SENT).map { it.text }
        "changedTexts" -> changedMessages().map { it.text }
        "newest" -> room.messages.value.lastOrNull()?.let { json.encodeToJsonElement(it.entry) }
        "pending" -> having(Delivery.WAITING, Delivery.REFUSED).map { listOf(it.text, it.delivery.name.lowercase()) }
        "progress" -> find(text).uploads.firstOrNull()?.progress ?: 1
        "preview" -> room.preview(find(text).entry.files!![0].id)?.size
        "refusals" -> having(Delivery.REFUSED).map { it.problem?.code }
        "error" -> room.problem.value?.code
        "typing" -> room.typing.value.toList()
        "present" -> room.online.value.users?.map { it.user }?.sorted()
        "viewers" -> room.viewers.value
        "cheers" -> cheers
        "details" -> details()
        "isOnline" -> presence?.isOnline
        "receipts" -> room.receipts.value.run { listOf(readBy(find(text)), unreadBy(find(text))) }
        "replies" -> thread.messages.value.map { it.text }
        "counts" -> thread.root.value?.answers.let { listOf(it?.count, it?.unread) }
        "feedTexts" -> feed.messages.value.filter { it.delivery == Delivery.SENT }.map(::labelOf)
        "feedEnds" -> mapOf("hasOlder" to feed.hasOlder.value, "hasNewer" to feed.hasNewer.value)
        "firstUnread" -> feed.messages.value.find { it.seq == feed.firstUnread.value }?.text
        else -> error("$part is no action")
    }

    private fun userOfToken() =
        json.parseToJsonElement(String(Base64.getUrlDecoder().decode(token.split(".")[1]))).string("sub")!!

    private suspend fun pause() {
        chat.pause()
        withTimeoutOrNull(LONGEST_PAUSE) { chat.status.first { it == Status.PAUSED || it == Status.LOGGED_OUT } }
    }

    private fun show(next: Room) {
        listOfNotNull(openFeed, openRoom).forEach { it.close() }
        openRoom = next
        cheering?.cancel()
        cheers.clear()
        cheering = scope.launch(Dispatchers.Unconfined) {
            next.cheers.collect { counts -> counts.forEach { cheers.merge(it.key, it.value, Long::plus) } }
        }
    }

    private suspend fun openFeed(id: String, place: String) {
        if (openRoom?.id != id) show(chat.open(id))
        openFeed?.close()
        val start = when (place) {
            "" -> FeedStart.Newest
            "unread" -> FeedStart.FirstUnread
            else -> FeedStart.Message(place.toLong())
        }
        openFeed = room.openFeed(start)
    }

    private suspend fun upload(file: File) = room.upload("file", file.extension == "original", file::inputStream).id

    private suspend fun attach(file: File, caption: String) =
        room.sendFiles(listOf(Attachment("photo.bin", file.extension == "original", file::inputStream)), Draft(caption))

    private suspend fun attachAndSend(file: File) = coroutineScope {
        launch(start = CoroutineStart.UNDISPATCHED) { attach(file, "photo") }
        room.send("text")
    }

    private suspend fun sendFile(content: File): String? {
        val file = room.upload("사진 a+b&c.bin", content::inputStream)
        room.send(Draft(files = listOf(file)))
        return room.fileUrl(file.id)
    }

    private fun find(text: String) = room.messages.value.last { it.text == text }

    private fun having(vararg states: Delivery) = room.messages.value.filter { it.delivery in states }

    private fun labelOf(message: Message) = message.event?.run { listOfNotNull("*$type", text).joinToString(" ") } ?: message.text

    private fun changedMessages(): List<Message> {
        val all = room.messages.value
        return all.filter { it != formerMessages[it.key] }.also { formerMessages = all.associateBy { it.key } }
    }

    private fun details() = with(room.details.value) {
        val members = room.members.value.map { it.user }.sorted()
        mapOf("members" to members, "pinned" to pinned, "slowMode" to slowMode, "isFrozen" to isFrozen, "isMuted" to isMuted)
    }
}

private const val LONGEST_PAUSE = 10_000L // An attempt to connect can delay the status.
