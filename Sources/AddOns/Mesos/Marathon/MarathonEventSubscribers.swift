import Base
import EventLoop
import HTTP
import KubeClient
import Linux
import MesosCore
import Transport

/// The open event streams of the clients of `/v2/events`.
final class MarathonEventSubscribers {
  private var readers: [(call: AddOnRequest, types: Set<String>)] = []
  private var heartbeat: RepeatingTimer?

  init(loop: EventLoop) {
    // Send an empty line periodically, so that proxies do not close an idle stream.
    heartbeat = loop.scheduleRepeating(every: .seconds(10)) { [unowned self] in
      for reader in readers { reader.call.send("\r\n") }
    }
  }

  /// Streams all future events of these types to the client. An empty set selects all types.
  func subscribe(_ call: AddOnRequest, types: Set<String>) {
    let address = call.request.peer.host
    call.onClose = { [self] in
      readers.removeAll { $0.call === call }
      publish([MarathonEvent(reader: address, isAttached: false)])
    }
    call.startStream(["content-type": "text/event-stream", "cache-control": "no-cache"])
    readers.append((call, types))
    publish([MarathonEvent(reader: address, isAttached: true)])
  }

  func publish(_ events: [MarathonEvent]) {
    guard !readers.isEmpty else { return }
    for event in events {
      let text = event.encoded(at: Machine.wallTime())
      for (call, types) in readers where types.isEmpty || types.contains(event.type) {
        call.send(text)
      }
    }
  }
}
