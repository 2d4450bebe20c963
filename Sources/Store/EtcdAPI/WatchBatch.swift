/// One delivery of a watch. It never splits a revision.
public struct WatchBatch: Hashable, Sendable {
  public let header: ResponseHeader
  /// The events. If empty, this is a progress notification up to the header's revision.
  public let events: [Event]

  public init(_ response: WatchResponse) {
    header = response.header ?? ResponseHeader()
    events = response.events
  }

  public var isProgress: Bool { events.isEmpty }
}
