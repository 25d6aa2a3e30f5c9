package madang

import kotlinx.coroutines.delay
import kotlinx.serialization.json.Json
import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.json.JsonPrimitive
import kotlinx.serialization.json.decodeFromJsonElement
import kotlinx.serialization.json.jsonArray
import kotlinx.serialization.json.jsonObject
import kotlinx.serialization.serializer
import madang.api.Calls
import madang.api.Entry
import madang.api.ListedRoom
import madang.api.Page
import madang.api.Sender
import madang.api.isTrue
import madang.api.jsonOf
import madang.api.number
import madang.api.string
import org.junit.Assert.assertEquals
import org.junit.Assert.assertTrue
import org.junit.Test
import java.io.File
import java.lang.reflect.ParameterizedType

/** Plays the recorded story. The default Json refuses unknown fields, so a field that a generated type drops fails a test. */
class StoryTest {
    private val story = Json.parseToJsonElement(File("../../testdata/story/story.json").readText())
    private val rooms = story.at("rooms").jsonObject
    private val reader = story.string("reader")!!

    private fun JsonElement.at(vararg path: String) = path.fold(this) { value, key -> value.jsonObject.getValue(key) }

    private fun JsonElement.history(view: String) = Json.decodeFromJsonElement<Page>(at("history", view)).messages

    private suspend fun Network.startReader(): Chat {
        results["home"] = { jsonOf("user" to jsonOf("user" to reader)) }
        return start().apply { logIn(reader, "password") }.online()
    }

    private suspend fun Network.deliver(topic: String, payload: JsonElement) {
        sockets.last().deliver(topic, (payload as? JsonPrimitive)?.content ?: "$payload")
        delay(1000)
    }

    @Test fun eachResultHasItsType() {
        val recorded = story.at("calls").jsonArray.groupBy { it.string("name")!!.filter(Char::isLetter).lowercase() }
        val faults = Calls.javaClass.declaredMethods.filter { !it.isSynthetic }.flatMap { method ->
            val type = serializer((method.genericReturnType as ParameterizedType).actualTypeArguments[0])
            recorded.getValue(method.name.lowercase()).mapNotNull { call ->
                val failure = runCatching { Json.decodeFromJsonElement(type, call.at("result")) }.exceptionOrNull()
                failure?.let { "${method.name}: $it" }
            }
        }
        assertEquals(emptyList<String>(), faults)
    }

    @Test fun roomHasTheMessagesOfItsHistory() = rooms.forEach { (id, recorded) ->
        simulated {
            results["history"] = { recorded.at("history", "chat") }
            val room = startReader().open(id)
            delay(5000)
            assertEquals(recorded.history("chat"), room.messages.value.map { it.entry })
            assertTrue(id, (recorded.history("timeline") + recorded.history("log")).all { it.isWellFormed })
        }
    }

    @Test fun liveEntriesGiveTheMessagesOfTheHistory() = rooms.forEach { (id, recorded) ->
        simulated {
            results["history"] = { if (it.number("after") == null) jsonOf() else recorded.at("history", "chat") }
            val room = startReader().open(id)
            delay(5000)
            val entries = recorded.at("entries").jsonArray.sortedBy { it.number("seq") } // A replay brings older ones later.
            for (entry in entries) deliver("rooms/$id/msg/${entry.string("type")}", entry)
            for (event in story.at("events").jsonArray) {
                val topic = event.string("topic").orEmpty().removePrefix("chat/")
                if (topic == "me/threads" || topic == "rooms/$id/tally") deliver(topic, event.at("payload"))
            }

            val first = Json.decodeFromJsonElement<List<Entry>>(recorded.at("entries")).minOf { it.seq }
            // No entry announces that the deletion of a user has rewritten the history. Imported reactions have none either.
            val rewritten = recorded.history("log")
                .filter { it.from.user == "deleted~" || it.meta?.string("import_id") != null }
                .map { it.seq }
            val (paged, live) = listOf(recorded.history("chat"), room.messages.value.map { it.entry })
                .map { all -> all.filter { it.seq >= first && it.seq !in rewritten }.map(::withoutFieldsOfPages) }
            assertEquals(paged - live.toSet(), live - paged.toSet())
            assertEquals(paged.map { it.seq }, live.map { it.seq })
        }
    }

    /** Removes the fields that live entries do not update, on purpose. */
    private fun withoutFieldsOfPages(entry: Entry) = entry.copy(
        replies = null, // The SDK counts the answers in threads, but no quotes.
        from = if (entry.deleted == true) Sender(user = entry.from.user) else entry.from, // A deletion keeps the name.
    )

    @Test fun eventsKeepTheListOfRooms() = simulated {
        val chat = startReader()
        for (id in rooms.keys) chat.open(id)
        delay(5000)
        for (event in story.at("events").jsonArray) {
            val (topic, payload) = event.string("topic")!!.removePrefix("chat/") to event.at("payload")
            deliver(topic, payload)
            assertEquals("$event", listOf(false), sockets.map { it.isDead })
            if (topic != "me/rooms") continue
            val row = if (payload.isTrue("removed")) null else Json.decodeFromJsonElement<ListedRoom>(payload)
            assertEquals(row, chat.rooms.value.find { it.room == payload.string("room") })
        }
    }
}
