// Package controller is the DC's duty as a pure machine: it keeps the
// membership part of the CIB true to the view, has the scheduler decide
// whenever the document calls for it, and walks the resulting transition.
// Events go in (a view, a document, a tick, the fate of an earlier effect),
// effects come out (submit a change, have a node act, wake me at).
//
// On nodes that are not the DC it does nothing. It knows results only from the
// document, where the executors write them. It stands for the DC half of
// pacemaker-controld.
//
// # What is slow delays only what depends on it
//
// Whatever calls for a new decision stops the present transition: it starts
// nothing more but notifications that are owed, and the scheduler decides at
// once, though agents may be at work. It sees their operations as pending, as
// Pacemaker records them. What is under way is never begun a second time, here or
// on another node:
//
//   - Where the new graph has the same operation on the same node with the same
//     parameters, the new transition takes it over: what comes after it waits for
//     the result of the order given before.
//   - Where the graph has anything else for the resource, or ends something
//     related to it while a probe is under way there, the scheduler knew too
//     little. The resource and all that are related to it, by a group, a clone, an
//     ordering or a colocation, are left alone until the result is there, and then
//     decided on anew. So is the shutdown of the node, and what needs room there
//     where nodes have only so much.
//   - Fencing goes on, and the new transition waits for it. After a failure only
//     that target has to wait for the next try; one that could not be fenced for
//     good holds back what it ran and nothing else: what certainly did not run on
//     the lost node, nor anything related to it, is started without waiting.
//
// One kind of change does not stop the transition at once: a promotion score that
// an instance sets while it starts or stops. The controller decides again when no
// instance of that clone is starting or stopping any more.
//
// A DC that follows another one finds in the document what that had ordered, and
// does the same.
//
// # Remote nodes
//
// What is to be done on a remote or guest node goes to its router, the member that
// holds the connection, and ends with that. Such a node comes and goes by results of
// its connection, which say so in the document; a transition that wanted it goes on.
// Devices fence remote nodes as they do members. A guest is fenced by a restart of the
// resource that it lives in: the DC only writes down that it was.
package controller
