import APIServerCore
import Base
import EtcdAPI
import HTTP
import Informers
import JSON
import Objects

/// A request that waits until the history has reached a revision.
struct PendingHistoryRequest {
  enum Stage: Equatable {
    case new
    case storingPurge(StoreCallID)
    case applyingPurge
  }

  let id: RequestID
  let request: HistoryRequest
  let deadline: Instant
  var revision: Int64
  var stage = Stage.new
}

extension HistoryRecorder {
  mutating func receive(_ id: RequestID, _ request: HistoryRequest) {
    let deadline = now.instant + .seconds(failure == nil ? 25 : 5)
    waiting.append(
      PendingHistoryRequest(
        id: id, request: request, deadline: deadline, revision: request.revision))
  }

  mutating func respondToRequests() {
    for var next in exchange(&waiting, with: []) {
      do {
        if let response = try response(to: &next) {
          effects.append(.respond(next.id, response))
        } else if next.deadline > now.instant {
          waiting.append(next)
        } else {
          throw HistoryRequest.unavailable(failure ?? "it is still being loaded; try again")
        }
      } catch let status as APIStatus {
        effects.append(.respond(next.id, status.response))
      } catch {
        handleFailure("\(error)")
        effects.append(.respond(next.id, HistoryRequest.unavailable("\(error)").response))
      }
    }
  }

  mutating func handlePurgeResult(_ call: StoreCallID, _ result: StoreResult) {
    guard let position = waiting.firstIndex(where: { $0.stage == .storingPurge(call) }) else {
      return
    }
    guard case .txn(let response) = result else {
      let status = HistoryRequest.unavailable(result.failureReason)
      return effects.append(.respond(waiting.remove(at: position).id, status.response))
    }
    waiting[position].stage = .applyingPurge
    waiting[position].revision = response.header?.revision ?? 0
  }

  private mutating func response(to next: inout PendingHistoryRequest) throws -> APIResponse? {
    guard case .following = phase, let log, log.manifest.revision >= next.revision,
      shared.unappliedRevision == 0
    else { return nil }
    switch next.stage {
    case .new: break
    case .storingPurge: return nil
    case .applyingPurge:
      guard shared.informer.revision >= next.revision else { return nil }
      return APIResponse(json: ["revision": .number(next.revision)])
    }
    let reader = try HistoryReader(next.request, of: log, purges: shared.purges, now: now.wall)
    switch next.request.route {
    case .changes: return APIResponse(json: try reader.changesJSON())
    case .objects: return APIResponse(json: try reader.objectsAtRevisionJSON())
    case .diff: return APIResponse(json: try reader.diffJSON())
    case .blame: return APIResponse(json: try reader.lastChangePerField())
    case .undo: return APIResponse(json: try UndoPlanner(reader).plan.json)
    case .purge:
      let request = PurgeRequest.request(
        for: try reader.keyToPurge(), by: next.request.user, at: now.wall)
      next.stage = .storingPurge(callStore(.txn(request)))
      return nil
    case .records:
      let page = try log.backfillPage(
        after: try reader.integerParameter("after") ?? 0,
        through: try reader.integerParameter("through") ?? 0, bytes: settings.segmentBytes)
      return APIResponse(.ok, ["content-type": "application/octet-stream"], body: page.encoded)
    }
  }
}
