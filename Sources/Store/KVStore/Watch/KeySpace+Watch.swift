public import Base
public import EtcdAPI

/// Operations on this member's watch streams. The caller assigns the stream IDs. A stream starts
/// with its first request and ends with `closeWatchStream`.
extension KeySpace {
  public var watcherCount: Int { hub.count }
  public var watchStreamCount: Int { hub.streams.count }

  /// Handles a request from a stream's client, and writes any immediate response.
  public mutating func handleWatchRequest(
    stream: UInt64, request: WatchRequest, identity: ClientIdentity?, now: Instant,
    header: ResponseHeader, into output: inout WatchOutput
  ) {
    let writer = WatchResponseWriter(header)
    if hub.streams[stream] == nil { hub.streams[stream] = WatchStream() }
    switch request.requestUnion {
    case .create(let create): createWatch(stream, create, identity, now, writer, &output)
    case .cancel(let cancel):
      if let slot = hub.streams[stream]?.slots[cancel.watchID] {
        hub.removeWatcher(slot)
      } else if hub.streams[stream]?.compacted.remove(cancel.watchID) == nil {
        // Cancelling an unknown id gets no reply.
        return
      }
      writer.writeCanceled(stream, cancel.watchID, revision: revision, into: &output)
    case .progress:
      guard hub.streams[stream]?.isProgressRequested == false else { return }
      hub.streams[stream]?.isProgressRequested = true
      hub.pendingProgressStreams.append(stream)
    case nil: return
    }
  }

  /// Closes a stream and its watches. It produces no further output.
  public mutating func closeWatchStream(_ stream: UInt64) {
    guard let closed = hub.streams[stream] else { return }
    // Clear the queue first, because removing each watch would otherwise scan it.
    hub.streams[stream]?.unsynced.removeAll()
    for slot in closed.slots.values.sorted() { hub.removeWatcher(slot) }
    hub.streams[stream] = nil
    hub.pendingProgressStreams.removeAll { $0 == stream }
    hub.cancellations.removeAll { $0.stream == stream }
  }

  /// Pauses or resumes a stream. `deliverWatchEvents` skips a congested stream, and its watches
  /// later resume where they stopped.
  public mutating func setCongested(stream: UInt64, _ isCongested: Bool) {
    guard hub.streams[stream] != nil else { return }
    hub.streams[stream]?.isCongested = isCongested
    hub.enqueueUnsyncedStream(stream)
  }

  /// Takes over the watches of the state that a snapshot replaces. They continue without a gap, or
  /// end with a compaction error.
  public mutating func takeOverWatches(of replaced: inout KeySpace) {
    hub = WatcherRegistry()
    swap(&hub, &replaced.hub)
    for slot in hub.slots where hub.watchers[slot].isSynced {
      let next = max(hub.watchers[slot].nextRevision, hub.position + 1)
      if next <= revision { hub.markUnsynced(slot, from: next) }
    }
    hub.position = revision
    hub.nextOrdinal = log.nextOrdinal
    cancelUnauthorizedWatches()
  }

  private mutating func createWatch(
    _ stream: UInt64, _ request: WatchCreateRequest, _ identity: ClientIdentity?, _ now: Instant,
    _ writer: WatchResponseWriter, _ output: inout WatchOutput
  ) {
    // etcd treats an empty key as the smallest key.
    let range = KeyRange(
      key: request.key.isEmpty ? Bytes([0]) : request.key, rangeEnd: request.rangeEnd
    ).detached
    func reject(_ reason: String) {
      writer.writeRejected(stream, revision: revision, reason: reason, into: &output)
    }
    let grants: [Bytes]
    do throws(KVError) { grants = try authorizeWatch(range, identity) } catch {
      return reject(cancelReason(error))
    }
    if request.startRevision < 0 { return reject(KVError.compacted.status.text) }
    if range.isEmpty { return reject("mvcc: watcher range is empty") }
    guard let id = allocateWatchID(stream, request.watchID) else {
      return reject("mvcc: duplicate watch ID provided on the WatchStream")
    }
    writer.writeCreated(stream, id, revision: revision, into: &output)
    if request.startRevision > 0 && request.startRevision < compacted {
      hub.streams[stream]?.recordCompactedWatch(id)
      return writer.writeCompacted(stream, id, compactRevision: compacted, into: &output)
    }
    if hub.count == 0 {
      hub.position = revision
      // Exclude the records of an unfinished deletion, because they belong to the next revision.
      hub.nextOrdinal = log.nextOrdinal - UInt64(deletion?.write.sub ?? 0)
    }
    let slot = hub.add(
      Watcher(
        stream: stream, id: id, range: range, identity: identity?.detached,
        skipsPuts: request.filters.contains(.noput),
        skipsDeletes: request.filters.contains(.nodelete), wantsPrevious: request.prevKv,
        wantsOrigin: request.withOrigin,
        wantsProgress: request.progressNotify, mayFragment: request.fragment,
        nextRevision: request.startRevision == 0 ? revision + 1 : request.startRevision,
        grants: grants, lastSent: now))
    if hub.watchers[slot].nextRevision > hub.position {
      hub.markSynced(slot)
    } else {
      hub.enqueueUnsyncedWatcher(slot)
    }
  }

  /// Returns the client's chosen ID, or nil if it is in use. If the client chose none, returns the
  /// next free ID.
  private mutating func allocateWatchID(_ stream: UInt64, _ chosen: Int64) -> Int64? {
    guard var state = hub.streams[stream] else { return nil }
    if chosen != 0 { return state.slots[chosen] == nil ? chosen : nil }
    while state.slots[state.nextID] != nil { state.nextID += 1 }
    let id = state.nextID
    hub.streams[stream]?.nextID = id + 1
    return id
  }

  // MARK: Permissions

  /// Throws unless the watch is permitted. If it is permitted only by grant keys (keys whose
  /// existence allows the client to read another key), returns those keys.
  private func authorizeWatch(
    _ range: KeyRange, _ identity: ClientIdentity?
  ) throws(KVError) -> [Bytes] {
    guard let permissions = try permissions(identity) else { return [] }
    if permissions.covers(range, .read) { return [] }
    let grants = range.isSingle ? existingAccessGrantKeys(range.start, permissions) : []
    if grants.isEmpty { throw .permissionDenied }
    return grants
  }

  /// Returns the cancel reason for a rejected watch. etcd clients expect the full gRPC error text.
  private func cancelReason(_ error: KVError) -> String {
    let status = error.status
    guard auth.isEnabled else { return status.text }
    let code =
      status.code == 7
      ? "PermissionDenied" : status.code == 16 ? "Unauthenticated" : "InvalidArgument"
    return "rpc error: code = \(code) desc = \(status.text)"
  }

  /// Cancels the watches that a change of certificate roles, users or roles has made forbidden.
  mutating func cancelUnauthorizedWatches() {
    for slot in hub.slots {
      let watcher = hub.watchers[slot]
      do throws(KVError) {
        hub.setGrantKeys(try authorizeWatch(watcher.range, watcher.identity), of: slot)
      } catch {
        endWatch(slot, .rejected(reason: cancelReason(error)))
      }
    }
  }

  /// Removes a watch and queues a notification for its client.
  mutating func endWatch(_ slot: Int, _ cause: WatcherRegistry.Cancellation.Cause) {
    let watcher = hub.watchers[slot]
    if case .compacted = cause { hub.streams[watcher.stream]?.recordCompactedWatch(watcher.id) }
    hub.cancellations.append(
      WatcherRegistry.Cancellation(stream: watcher.stream, id: watcher.id, cause: cause))
    hub.removeWatcher(slot)
  }
}
