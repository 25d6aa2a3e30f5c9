package madang

import kotlinx.serialization.json.JsonPrimitive
import madang.api.Call
import madang.api.Calls
import madang.api.ListedRoom
import madang.api.ManagedMember
import madang.api.json
import org.junit.Assert.assertEquals
import org.junit.Test

/** Calls with positional and named arguments. That they compile shows that none is ambiguous. */
class CallsTest {
    private fun sends(params: String, vararg calls: Call<*>) =
        calls.forEach { assertEquals(json.parseToJsonElement(params), it.params) }

    @Test fun banAndMuteKeepTheirOrder() {
        sends(
            """{"room":"r","user":"bob","reason":"spam","seconds":600}""",
            Calls.modBan("r", "bob", null, "spam", 600),
            Calls.modMute("r", "bob", null, "spam", 600),
            Calls.modBan(seconds = 600, reason = "spam", user = "bob", room = "r"),
            Calls.modMute("r", "bob", seconds = 600, reason = "spam", deleteMessages = null),
        )
        sends(
            """{"room":"r","user":"bob","delete_messages":60}""",
            Calls.modBan("r", "bob", 60),
            Calls.modMute("r", "bob", deleteMessages = 60),
        )
        sends("""{"room":"r","user":"bob"}""", Calls.modBan("r", "bob"), Calls.modMute("r", "bob", null, null))
    }

    @Test fun roomPutTakesBothOrders() {
        val members = listOf<ManagedMember>()
        sends(
            """{"room":"r","members":[],"name":"Red bike"}""",
            Calls.roomPut("r", null, members, "Red bike"),
            Calls.roomPut("r", null, null, null, null, null, null, members, "Red bike"),
            Calls.roomPut(room = "r", name = "Red bike", members = members),
        )
        sends(
            """{"room":"r","frozen":true,"guest":"read"}""",
            Calls.roomPut("r", null, true, "read"),
            Calls.roomPut("r", guest = "read", frozen = true),
        )
    }

    @Test fun roomSetTakesBothOrders() = sends(
        """{"room":"r","max_length":200,"name":"Club"}""",
        Calls.roomSet("r", null, null, null, null, null, null, 200, "Club"),
        Calls.roomSet("r", name = "Club", maxLength = 200),
    )

    @Test fun callThatFitsBothOrdersMeansThatOf050() {
        sends("""{"room":"r","notify":"all"}""", Calls.roomSet("r", null, null, null, null, null, null, null, "all"))
        sends("""{"room":"r","name":"Red bike"}""", Calls.roomPut("r", null, null, "Red bike"))
        assertEquals(true, ListedRoom(0, "", 0, 0, "", "r", null, null, null, null, true).managed)
        assertEquals(true, ListedRoom(0, "", 0, 0, "", "r", null, null, null, null, true, null).managed)
    }

    @Test fun keysAndLinksKeepTheirOrder() {
        val key = JsonPrimitive("key")
        sends(
            """{"device":"d","last_resort":"key","packages":["key"]}""",
            Calls.keysUpload("d", null, key, listOf(key)),
            Calls.keysUpload("d", packages = listOf(key), lastResort = key),
        )
        sends(
            """{"user":"u","rooms":["r"],"ttl":60}""",
            Calls.passwordLink("u", null, null, listOf("r"), null, 60),
            Calls.passwordLink("u", ttl = 60, rooms = listOf("r")),
        )
    }
}
