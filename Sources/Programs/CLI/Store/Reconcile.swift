import CommandKit
import KeelsonReconciler

extension Command {
  static let reconcile = Command(
    "reconcile", summary: "Run a program whenever a store key changes, and save its output.",
    operands: .files, flags: { ReconcileCommand.programFlags },
    run: { _, arguments in ReconcileCommand.runProgram(arguments) })
}
