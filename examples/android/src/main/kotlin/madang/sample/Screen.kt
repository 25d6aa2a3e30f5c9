package madang.sample

import android.app.Activity
import android.content.Intent
import android.os.Bundle
import android.widget.Toast
import kotlinx.coroutines.CancellationException
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.Job
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.cancel
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.launch
import madang.Status

/** Screen ties coroutines to an activity, as lifecycleScope and repeatOnLifecycle of AndroidX do. */
abstract class Screen : Activity() {
    protected val chat get() = (application as ChatApp).chat
    protected val scope = CoroutineScope(SupervisorJob() + Dispatchers.Main.immediate)
    private var watching: Job? = null

    /** Collects the flows that the screen shows. It runs from each start to the next stop. */
    protected abstract suspend fun watch()

    override fun onCreate(state: Bundle?) {
        super.onCreate(state)
        if (state == null) attempt { askForLocalNetwork((application as ChatApp).serverUrl) }
    }

    override fun onStart() {
        super.onStart()
        watching = attempt { watch() }
    }

    override fun onStop() {
        watching?.cancel()
        super.onStop()
    }

    override fun onDestroy() {
        scope.cancel()
        super.onDestroy()
    }

    /** Runs the work until the screen is destroyed, and shows its failure. */
    protected fun attempt(onFailure: (Exception) -> Unit = ::showFailure, work: suspend () -> Unit) = scope.launch {
        try {
            work()
        } catch (cancelled: CancellationException) {
            throw cancelled
        } catch (error: Exception) {
            onFailure(error)
        }
    }

    protected fun showFailure(error: Exception) = Toast.makeText(this, describe(error), Toast.LENGTH_LONG).show()

    /** Waits for the end of the login, which the broker can also cause, and then shows the login screen. */
    protected suspend fun leaveAtLogout() {
        chat.status.first { it == Status.LOGGED_OUT }
        replaceScreens(LoginActivity::class.java)
    }

    protected fun replaceScreens(next: Class<out Screen>) =
        startActivity(Intent(this, next).addFlags(Intent.FLAG_ACTIVITY_NEW_TASK or Intent.FLAG_ACTIVITY_CLEAR_TASK))
}
