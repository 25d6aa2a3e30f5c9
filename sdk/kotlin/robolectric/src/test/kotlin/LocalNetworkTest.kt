package app

import android.app.Activity
import android.app.Application
import kotlinx.coroutines.runBlocking
import madang.sample.askForLocalNetwork
import org.junit.Assert.assertEquals
import org.junit.Test
import org.junit.runner.RunWith
import org.robolectric.Robolectric
import org.robolectric.RobolectricTestRunner
import org.robolectric.Shadows.shadowOf
import org.robolectric.annotation.Config

@RunWith(RobolectricTestRunner::class)
@Config(sdk = [35], application = Application::class)
class LocalNetworkTest {
    private fun askedFor(host: String, sdk: Int): List<String> {
        val screen = Robolectric.buildActivity(Activity::class.java).setup().get()
        runBlocking { screen.askForLocalNetwork("https://$host:8443", sdk) }
        return shadowOf(screen).lastRequestedPermission?.requestedPermissions.orEmpty().toList()
    }

    @Test fun asksOnlyForALocalNodeOnAndroid17() {
        for (host in listOf("192.168.1.20", "10.0.2.2", "[fd00::1]", "chat.local")) {
            assertEquals(host, listOf("android.permission.ACCESS_LOCAL_NETWORK"), askedFor(host, 37))
            assertEquals(host, emptyList<String>(), askedFor(host, 36))
        }
        for (host in listOf("127.0.0.1", "203.0.113.7", "[2001:db8::1]")) {
            assertEquals(host, emptyList<String>(), askedFor(host, 37))
        }
    }
}
