import Objects
import ReconcilerKit

/// The extended resources of a pod that have a DeviceClass, and the claim that they need on each
/// node. A node that has an allocatable amount of a resource provides it without a claim.
final class ExtendedResourceRequests {
  let names: Set<String>
  private let pod: StoredObject
  /// The name of the DeviceClass for each resource.
  private let classes: [String: String]
  /// The resources of the claim that the pod already has; nil if it has none.
  private let claimed: Set<String>?
  private let view: ClusterView
  private let budget: DeviceSearchBudget
  private var newClaims: [Set<String>: Result<NewClaim, FilterFailure>] = [:]

  private struct NewClaim {
    let claim: ExtendedResourceClaim
    let alternatives: [[DeviceRequestAlternative]]
  }

  /// Returns nil if the pod has no such resources.
  init?(
    of pod: StoredObject, classes: [String: String], view: ClusterView, budget: DeviceSearchBudget
  ) {
    let claimed = CoreV1.Pod(pod).status.extendedResourceClaimStatus.map {
      Set($0.requestMappings.map(\.resourceName))
    }
    guard !classes.isEmpty || claimed != nil else { return nil }
    (self.pod, self.classes, self.claimed) = (pod, classes, claimed)
    (self.view, self.budget, names) = (view, budget, Set(classes.keys).union(claimed ?? []))
  }

  /// Returns the claim to create before the pod can run on a feasible node, or nil for none.
  func missingClaim(on node: NodeState) -> ExtendedResourceClaim? {
    (try? newClaim(on: node))?.claim
  }

  /// Returns the requests of `missingClaim`, as those of the claim with this index.
  func searchRequests(on node: NodeState, claim index: Int) throws(FilterFailure)
    -> [DeviceSearch.ClaimRequest]
  {
    (try newClaim(on: node)?.alternatives ?? []).map {
      DeviceSearch.ClaimRequest(claim: index, alternatives: $0, constraints: [])
    }
  }

  private func newClaim(on node: NodeState) throws(FilterFailure) -> NewClaim? {
    let needed = names.filter { node.info.allocatable.amount(of: $0) == 0 }
    if let claimed {
      guard needed == claimed else { throw .claimElsewhere }
      return nil
    }
    guard !needed.isEmpty else { return nil }
    let result =
      newClaims[needed] ?? Result { () throws(FilterFailure) in try makeClaim(for: needed) }
    newClaims[needed] = result
    return try result.get()
  }

  private func makeClaim(for resources: Set<String>) throws(FilterFailure) -> NewClaim {
    let needed = classes.filter { resources.contains($0.key) }
    guard let claim = ExtendedResourceClaim(for: pod, classes: needed) else {
      let limit = ExtendedResourceClaim.requestsMax
      throw .deviceSearch("the extended resources need more than \(limit) device requests")
    }
    // Only the pod's overhead, which no container can use, requests these resources.
    guard !claim.requests.isEmpty else { throw .noDevices }
    if let violation = claim.quotaViolation(in: view) { throw .deviceSearch(violation) }
    var alternatives: [[DeviceRequestAlternative]] = []
    for request in claim.requests {
      do throws(UnschedulableError) {
        alternatives.append(
          try DeviceRequestAlternative.parseAlternatives(for: request, in: view, budget: budget))
      } catch {
        throw .deviceSearch(error.message)
      }
    }
    return NewClaim(claim: claim, alternatives: alternatives)
  }
}
