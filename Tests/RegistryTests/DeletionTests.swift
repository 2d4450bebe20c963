import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

@Suite struct `Object deletion` {
  private func boundPod(in cluster: inout ClusterHistory) throws -> StoredObject {
    let pod = try cluster.create(.pod, podManifest)
    try cluster.commit(.bind(pod: pod, node: "n1"))
    return try #require(cluster.current(pod))
  }

  @Test func `an unscheduled pod is deleted immediately`() throws {
    var cluster = ClusterHistory()
    let pod = try cluster.create(.pod, podManifest)
    try cluster.commit(.delete(pod, DeleteOptions()))
    #expect(cluster.current(pod) == nil)
  }

  @Test func `deleting a scheduled pod sets its deletionTimestamp and grace period`() throws {
    var cluster = ClusterHistory()
    let pod = try boundPod(in: &cluster)
    try cluster.commit(.delete(pod, DeleteOptions()))
    let marked = try #require(cluster.current(pod))
    #expect(marked.at("metadata.deletionTimestamp") == "2023-11-14T22:13:50Z")
    #expect(marked.meta.deletionGraceSeconds == 30)
    #expect(marked.meta.generation == 2)
    // A second delete without a grace period changes nothing.
    #expect(try cluster.commit(.delete(marked, DeleteOptions())).writes.isEmpty)
    // A longer grace period is ignored.
    #expect(
      try cluster.commit(.delete(marked, DeleteOptions(gracePeriodSeconds: 60))).writes.isEmpty)
    // A shorter grace period takes effect.
    try cluster.commit(.delete(marked, DeleteOptions(gracePeriodSeconds: 5)))
    let sooner = try #require(cluster.current(pod))
    #expect(sooner.at("metadata.deletionTimestamp") == "2023-11-14T22:13:25Z")
    #expect(sooner.meta.deletionGraceSeconds == 5)
    try cluster.commit(.delete(sooner, DeleteOptions(gracePeriodSeconds: 0)))
    #expect(cluster.current(pod) == nil)
  }

  @Test func `a finished pod is deleted immediately`() throws {
    var cluster = ClusterHistory()
    let pod = try boundPod(in: &cluster)
    try cluster.commit(.updateStatus(from: pod, to: pod.with("status.phase", "Succeeded")))
    let finished = try #require(cluster.current(pod))
    try cluster.commit(.delete(finished, DeleteOptions()))
    #expect(cluster.current(pod) == nil)
  }

  @Test func `a finalizer blocks deletion until it is removed`() throws {
    var cluster = ClusterHistory()
    let pod = try cluster.create(
      .pod, podManifest.with("metadata.finalizers", ["example.com/a", "example.com/b"]))
    try cluster.commit(.delete(pod, DeleteOptions()))
    let held = try #require(cluster.current(pod))
    #expect(held.meta.isBeingDeleted)
    #expect(held.meta.deletionGraceSeconds == 0)
    try cluster.commit(
      .update(from: held, to: held.with("metadata.finalizers", ["example.com/b"])))
    let last = try #require(cluster.current(pod))
    try cluster.commit(.update(from: last, to: last.with("metadata.finalizers", nil)))
    #expect(cluster.current(pod) == nil)
  }

  @Test func `a pod without finalizers remains during its grace period`() throws {
    var cluster = ClusterHistory()
    let pod = try boundPod(in: &cluster)
    try cluster.commit(.update(from: pod, to: pod.with("metadata.finalizers", ["example.com/a"])))
    try cluster.commit(.delete(#require(cluster.current(pod)), DeleteOptions()))
    let marked = try #require(cluster.current(pod))
    try cluster.commit(.update(from: marked, to: marked.with("metadata.finalizers", nil)))
    let graceful = try #require(cluster.current(pod))
    #expect(graceful.meta.finalizers.isEmpty)
    try cluster.commit(.delete(graceful, DeleteOptions(gracePeriodSeconds: 0)))
    #expect(cluster.current(pod) == nil)
  }

  @Test(arguments: [
    (DeleteOptions.Propagation.foreground, ["foregroundDeletion"]), (.orphan, ["orphan"]),
  ])
  func `the propagation policy is stored as a finalizer`(
    propagation: DeleteOptions.Propagation, finalizers: [String]
  ) throws {
    var cluster = ClusterHistory()
    let pod = try cluster.create(.pod, podManifest)
    try cluster.commit(.delete(pod, DeleteOptions(propagation: propagation)))
    let held = try #require(cluster.current(pod))
    #expect(held.meta.finalizers == finalizers)
    #expect(held.meta.isBeingDeleted)
    // A second DELETE without a propagation policy changes nothing.
    #expect(try cluster.commit(.delete(held, DeleteOptions())).writes.isEmpty)
    try cluster.commit(.delete(held, DeleteOptions(propagation: .background)))
    #expect(cluster.current(pod) == nil)
  }

  @Test func `a deleted namespace is Terminating until spec.finalizers is empty`() throws {
    var cluster = ClusterHistory(namespaces: ["default", "a"])
    let namespace = try #require(cluster.view[ObjectKey(.namespace, name: "a")])
    try cluster.commit(.delete(namespace, DeleteOptions()))
    let terminating = try #require(cluster.current(namespace))
    #expect(terminating.at("status.phase") == "Terminating")
    #expect(
      cluster.rejection(
        of: .create(.pod, podManifest.with("metadata.namespace", "a").members))
        == .namespaceTerminating(.pod, name: "p", namespace: "a"))
    try cluster.commit(.update(from: terminating, to: terminating.with("spec.finalizers", nil)))
    #expect(cluster.current(namespace) == nil)
    let immortal = try #require(cluster.view[ObjectKey(.namespace, name: "default")])
    #expect(
      cluster.rejection(of: .delete(immortal, DeleteOptions()))
        == .forbidden(.namespace, name: "default", reason: "this namespace may not be deleted"))
  }

  @Test func `a writer with a stale cache cannot create a pod in a terminating namespace`() throws {
    var cluster = ClusterHistory(namespaces: ["a"])
    let stale = cluster.view
    let namespace = try #require(cluster.view[ObjectKey(.namespace, name: "a")])
    try cluster.commit(.delete(namespace, DeleteOptions()))
    var context = cluster.context
    let late = try cluster.registry.transaction(
      for: WriteStep([.create(.pod, podManifest.with("metadata.namespace", "a").members)]),
      in: stale, context: &context)
    #expect(throws: ClusterView.CompareFailure.self) { try cluster.view.apply(late, at: 99) }
    #expect(
      cluster.rejection(
        of: .create(.pod, podManifest.with("metadata.namespace", "b").members))
        == .notFound(.namespace, name: "b"))
  }

  @Test func `a name that already exists is rejected before the transaction`() throws {
    var cluster = ClusterHistory()
    let pod = try cluster.create(
      .pod, podManifest.with("metadata.finalizers", ["example.com/a"]))
    let again = WriteIntent.create(.pod, podManifest.members)
    #expect(cluster.rejection(of: again) == .alreadyExists(.pod, name: "p"))
    try cluster.commit(.delete(pod, DeleteOptions()))
    #expect(cluster.rejection(of: again) == .beingDeleted(.pod, name: "p"))
  }

  @Test func `the maximum grace period still gives a valid deletionTimestamp`() throws {
    var cluster = ClusterHistory()
    let pod = try boundPod(in: &cluster)
    try cluster.commit(.delete(pod, DeleteOptions(gracePeriodSeconds: .max)))
    let marked = try #require(cluster.current(pod))
    #expect(marked.meta.deletionTime != nil)
  }
}

#if PLANTED_BUGS
  @Suite struct `Deliberately injected bugs in the registry` {
    @Test func `the droppedFinalizer bug deletes an object that has a finalizer`() throws {
      var cluster = ClusterHistory()
      cluster.registry.plantedBug = .droppedFinalizer
      let pod = try cluster.create(
        .pod, podManifest.with("metadata.finalizers", ["example.com/a"]))
      try cluster.commit(.delete(pod, DeleteOptions()))
      #expect(cluster.current(pod) == nil)
    }

    @Test func `the twoPodsInOneTxn bug allows two pods in one transaction`() throws {
      var cluster = ClusterHistory()
      cluster.registry.plantedBug = .twoPodsInOneTxn
      let other = podManifest.with("metadata.name", "q")
      let transaction = try cluster.commit(
        .create(.pod, podManifest.members), .create(.pod, other.members))
      #expect(transaction.writes.count == 2)
    }
  }
#endif
