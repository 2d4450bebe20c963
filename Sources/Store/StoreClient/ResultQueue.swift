import Base
import EtcdAPI
import EventLoop

/// A queue that passes results from the event loop to one async task.
///
/// `Producer` starts and cancels the underlying call or watch. Both run on the event loop. It is
/// cancelled at most once, and only after it has started.
final class ResultQueue<Element: Sendable>: Sendable {
  private let loop: EventLoop
  private let state: LoopBound<State>

  struct Producer {
    var start: (ResultQueue) -> Void
    var cancel: () -> Void
    /// Called with true when elements arrive faster than they are read, and later with false.
    var setPaused: (Bool) -> Void = { _ in }
  }

  private struct State {
    let producer: Producer
    var hasStarted = false
    var isPaused = false
    var elements = Deque<Element>()
    /// The error to throw after the last element.
    var terminalError: StoreError?
    var reader: ((Result<Element, StoreError>) -> Void)?
  }

  init(on loop: EventLoop, _ producer: sending @escaping () -> Producer) {
    self.loop = loop
    state = LoopBound(on: loop) { State(producer: producer()) }
  }

  // MARK: - Consumer

  /// Returns the next element. The first call starts the producer. Cancelling the task permanently
  /// ends the queue and throws `cancelled`.
  func next() async throws(StoreError) -> Element {
    let result: Result<Element, StoreError> = await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        loop.submit { [self] in readNext { continuation.resume(returning: $0) } }
      }
    } onCancel: {
      cancel()
    }
    return try result.get()
  }

  /// Cancels the producer and ends the queue. It can be called from any thread.
  func cancel() {
    loop.submit { [self] in
      guard state.value.terminalError == nil else { return }
      if state.value.hasStarted { state.value.producer.cancel() }
      finishWithError(.cancelled)
    }
  }

  // MARK: - Event loop

  private func readNext(_ reader: @escaping (Result<Element, StoreError>) -> Void) {
    if let element = state.value.elements.popFirst() {
      if state.value.isPaused, state.value.elements.count <= unreadElementsMax / 4 {
        setPaused(false)
      }
      return reader(.success(element))
    }
    if let terminalError = state.value.terminalError { return reader(.failure(terminalError)) }
    precondition(state.value.reader == nil, "one task waits at a time")
    state.value.reader = reader
    if state.value.hasStarted { return }
    state.value.hasStarted = true
    state.value.producer.start(self)
  }

  func deliver(_ result: Result<Element, StoreError>) {
    switch result {
    case .success(let element): add(element)
    case .failure(let error): finishWithError(error)
    }
  }

  private func add(_ element: Element) {
    if let reader = state.value.reader.take() { return reader(.success(element)) }
    state.value.elements.append(element)
    // Pause again at each multiple of the limit, because a watch that has reconnected is not paused
    // on its new connection.
    if state.value.elements.count.isMultiple(of: unreadElementsMax) { setPaused(true) }
  }

  private func finishWithError(_ error: StoreError) {
    if state.value.terminalError == nil { state.value.terminalError = error }
    state.value.reader.take()?(.failure(error))
  }

  private func setPaused(_ isPaused: Bool) {
    state.value.isPaused = isPaused
    state.value.producer.setPaused(isPaused)
  }
}

/// The number of unread elements at which the producer is paused.
private let unreadElementsMax = 256
