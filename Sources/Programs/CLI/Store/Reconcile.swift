import CommandKit
import KeelsonReconciler

extension Command {
  static let reconcile = Command(
    "reconcile", summary: "Watch keys, run a program on changes, and write its output to keys.",
    operands: .files, flags: { ReconcileCommand.programFlags },
    run: { _, arguments in ReconcileCommand.runProgram(arguments) })
}
