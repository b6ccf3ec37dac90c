/** The English lesson text. Each chapter has paragraphs `before` and `after` its figure. */
import { PAPERS } from './papers.ts';

export const ENGLISH = {
  title: 'Paxos, step by step',
  lead: 'How can computers agree when messages get lost and machines crash? The answer rests on one odd rule: sometimes you must give up your own value and propose somebody else’s. After the first part, which takes ten minutes, you will know why. You need no background.',
  live: 'These five machines run Synod’s own protocol code, here in your browser, and so does every drawing below. The [sandbox](#/learn/sandbox) has more to break.',
  contents: 'Contents',
  parts: {
    idea: 'Part 1: the idea, in ten minutes',
    database: 'Part 2: from one value to a database',
    server: 'Part 3: what the papers leave to engineers',
    further: 'Part 4: going further',
  },
  consensus: {
    title: 'What consensus is for',
    before: [
      'A shop keeps its stock on three computers, so that one may fail. Two customers order the last lamp at the same moment, through different computers. Unless the computers agree on who was first, the lamp is sold twice.',
      '**Consensus** is this problem in its smallest form. Several values are proposed. One of them is chosen, and it stays chosen for ever. Below, three machines want different values, and three others vote.',
    ],
    after: [
      'It does not matter which value wins, as long as all agree. If the value is a name, you have elected a leader or handed out a lock. If it is the next command, you are replicating a database.',
    ],
  },
  faults: {
    title: 'What can go wrong',
    before: [
      'Messages can be lost, duplicated, delayed or reordered, and the network can split. Machines can crash, and restart with only what is on their disk. But nobody lies, and no message is forged.',
      'The hard part is silence. If a machine does not answer, **you cannot tell whether it is dead or slow**. So you can never wait for everybody.',
      'We ask for two things. **Safety**: only one value is chosen, it is one that was proposed, and nobody learns any other. **Liveness**: some value is chosen in the end, and all learn it. Paxos is always safe. It makes progress when a majority can talk without being interrupted.',
    ],
  },
  roles: {
    title: 'Three roles and a majority',
    before: [
      '**Proposers** (P) suggest values. **Acceptors** (A) vote, and write their votes to disk. **Learners** (L) count the votes. A real server usually plays all three roles.',
      'One round of voting is not enough, because three acceptors might vote for three values. So there can be many attempts. Each is a **ballot**, with its own number and one proposer.',
      'A value is **chosen** when a majority of the acceptors, a **quorum**, has accepted it in the same ballot. Why a majority? Because any two of them overlap.',
    ],
  },
  phases: {
    title: 'Two phases',
    before: [
      'A proposer first asks what has happened so far. Only then does it ask for votes. Promises, votes, and the ballots that a proposer has used are on disk before any other process hears of them.',
    ],
    rules: [
      [
        '1a',
        'prepare',
        'The proposer picks a new, higher ballot and sends it to the acceptors. No two proposers share a ballot, and a ballot asks for votes for one value only.',
      ],
      [
        '1b',
        'promise',
        'Unless it has promised a higher ballot, an acceptor promises to refuse all lower ones. A promise reports the vote with the highest ballot that the acceptor has given, if any.',
      ],
      [
        '2a',
        'accept',
        'A proposer asks for votes only when a quorum has promised its ballot. It must propose the value of the reported vote with the highest ballot. **It may use its own value only if no vote was reported.**',
      ],
      [
        '2b',
        'accepted',
        'Unless it has promised a higher ballot, an acceptor accepts the value. **Accepting a ballot also promises it.** The acceptor tells the proposer and the learners.',
      ],
    ],
    reading:
      "Below, each dot is a message: blue in phase 1, green in phase 2, and hollow if it is an answer. `accept(1,'cat')` means “vote for cat in ballot 1”. Watch who finds out what.",
    after: [
      'The value is chosen in step 7, but each acceptor knows only its own vote. P1 **learns** the result in step 10. If those last messages were lost, the value would still be chosen. Remember this: **a value can be chosen while nobody knows it**.',
    ],
  },
  why: {
    title: 'Why a proposer gives up its value',
    before: [
      'Now you are the proposer P2, and you want `dog`. You start ballot 2. A2 promises, and reports that it voted for `cat` in ballot 1. A3 promises, and has never voted. A1 is silent, perhaps for ever.',
      'Is `cat` chosen? That depends on A1, and you cannot ask it.',
    ],
    point:
      'A reported value **may already be chosen**, and the proposer cannot tell. Proposing another value could get two values chosen. Proposing the same one does no harm.',
    proof: [
      'Could you miss a chosen value? No. A quorum voted for it, your quorum overlaps that one, and the acceptor in both reports that vote, or one from a higher ballot. Could an older ballot win behind your back, with a value that nobody reported? No. Your quorum has promised to refuse it.',
      'If several votes are reported, take the one from the **highest ballot**. Once a value is chosen, every later ballot obeys this rule and carries the same value. Only older votes can differ.',
      'Here is the rule in a whole run. This time it is P1 that comes too late. It wants `cat`, is refused, and starts a new ballot (a campaign). In step 21 it hears of `dog`.',
    ],
    check: 'Answer in your own words, and then compare',
    questions: [
      [
        'One vote is not a majority. Why must a proposer still give up its value?',
        'The acceptors that it did not hear may have cast the missing votes. The value may be chosen, and the proposer cannot wait to find out. Proposing the same value is safe in both cases.',
      ],
      [
        'When may a proposer use its own value?',
        'When a whole quorum promises and reports no vote. Then no lower ballot has chosen anything, and because of the promises none ever will.',
      ],
      [
        "The promises report (3,'cat') and (5,'dog'). What do you propose?",
        "'dog'. If 'cat' had been chosen in ballot 3, ballot 5 would have had to propose 'cat' too. So of these two, only 'dog' may be chosen.",
      ],
    ],
    after: ['That is the whole idea of Paxos, and a good place for a break.'],
  },
  broken: {
    title: 'Break a rule',
    before: [
      'That argument needs five things. Proposers respect reported votes, acceptors remember, quorums overlap, promises are kept, and a vote never gives way to one from a lower ballot. Take away any one of them, and two values can be chosen. Each run below ends that way.',
    ],
  },
  livelock: {
    title: 'Safe, but stuck',
    before: [
      'Two proposers can interrupt each other for ever. Each starts a higher ballot just before the other can collect its votes. This is a **livelock**.',
    ],
    after: [
      `No cleverer protocol escapes this. [Fischer, Lynch and Paterson](${PAPERS.flp.url}) proved that if delays have no bound and even one process may crash, no safe, deterministic protocol always decides. The result is called **FLP**.`,
      'In practice, proposers wait a random time before they retry, or leave the proposing to one **leader**. Bad timing then costs time, but never safety.',
    ],
  },
  log: {
    title: 'Multi-Paxos: a log of values',
    before: [
      'A database needs one decision after another. So we number the **slots** of a log, and run one **instance** of Paxos for each. Each server, a **replica** (R), plays all three roles.',
      'A prepare contains no value, so a leader can run phase 1 once for all open slots. After that, each command takes one round trip, and many can be under way at once. The leader begins with `NOOP`, a command that does nothing.',
    ],
    after: [
      'A new leader obeys the rule that you know, slot by slot: it proposes again the reported vote with the highest ballot. That is why a change of leader loses no chosen command.',
    ],
  },
  machine: {
    title: 'The replicated state machine',
    before: [
      'Replicas that execute the same commands in the same order reach the same state. Here, each command adds a word to a list.',
      'Slots are chosen in any order, but none may be skipped. Below, a crashed leader left a gap in slot 3, so `pig` has to wait. The new leader fills the gap with `NOOP`.',
    ],
    after: [
      'Replace the words with “put this key” and “take this lock”, and you have Synod. All replicas agree on which customer came first, so the lamp is sold once.',
    ],
  },
  reads: {
    title: 'Reading',
    before: [
      'A read changes nothing, so it needs no slot. But it must not be **stale**: it has to see every write that was complete before it began. A replica’s own list does not guarantee that. A follower may be behind, and a leader may have been replaced without knowing it.',
      'So the leader notes the last slot that it knows to be chosen, its **read bound**, and has a majority confirm that it still leads. Any replica that has executed the log up to the bound may then respond.',
      'We measure time in **message delays**: how many messages between replicas must travel one after the other. A round trip is two.',
    ],
  },
  clients: {
    title: 'Writing at a follower',
    before: [
      'A client may write at any replica. A **follower** passes the write on to the leader. If it then waits for the leader to count the votes, that makes four message delays.',
      'There is a shortcut. A command is chosen as soon as a majority has it on disk, whoever knows that. So the leader sends its own vote too, and the follower counts: two votes of three, after two delays.',
      'Now a follower can know more than the leader. So the read bound must also cover every slot whose vote the leader has sent.',
    ],
    after: [
      'Break it yourself: [take over just after R2 has responded](#/learn/saved-trip?step=13), and try to get a stale read.',
      '**With five replicas**, two votes are no majority. The other acceptors then send their votes to a distant follower too, and its write takes three delays. For a read, it asks the leader for the bound and, at the same time, the others whether they have promised a higher ballot: one round trip.',
      '**With a read lease**, a follower reads without asking anybody. While the lease lasts, no write completes without that follower, so it misses none. The price: writes wait for the slowest holder, they stall until the lease ends if a holder fails, and these reads are only correct if all clocks run at nearly the same rate. That is why leases are off by default.',
    ],
  },
  disks: {
    title: 'A replica returns with an old disk',
    before: [
      'The proof assumes that acceptors never forget, and that the voters never change. A real cluster can promise neither. Here are two rules that Synod adds, each first switched off and then on.',
      'Somebody restores a replica from a backup, or rolls its virtual machine back. Its files are intact, but its latest votes are gone. It cannot see that, but its peers can. So every message says how often its sender has written to disk, and how often the receiver has, as far as the sender knows.',
      'A replica that has fewer writes than a peer knows of is a **suspect**. **A suspect never promises or votes.** Play the first two runs, and watch slot 2.',
    ],
    after: [
      'The rule has a price: while R1 is down, nothing can be chosen. Once the other two work again, a real suspect rejoins as a new member. It copies their data, and only then votes again.',
      '**The rule needs a witness.** In the third run, the only replica that knows of the lost write crashes first, and `cat` is lost after all. The rule also misses a disk that has grown back to its old length before a witness speaks. Synod can often detect such a fork when R1 returns, but it cannot keep both histories. So never start a replica from a copy of its disk.',
    ],
  },
  members: {
    title: 'The members change',
    before: [
      'Machines wear out, so R4 is to replace R1. Two majorities of the same voters always overlap. But R1 and R2 are a majority of the old voters, R3 and R4 are one of the new, and these have nobody in common.',
      'Putting the change into the log is not enough. A leader does not wait for one slot before it proposes the next, so the old voters may decide a slot that the new ones take for theirs.',
      'So the change is a special command, the **stop**. **A leader proposes nothing after a stop.** Once it is chosen, it ends the **epoch** of the old voters, and the new ones continue with the next slot. Play both runs, and watch slot 3.',
    ],
    after: [
      'Now each slot belongs to one set of voters, and the proof holds again. The price is a pause in the writes, until the new voters have a leader.',
      'The stop keeps the log safe, but it cannot keep the cluster running. If a majority of the new voters is down, the old ones cannot take the change back. So Synod first lets a newcomer catch up, and checks that the new voters answer.',
    ],
  },
  relatives: {
    title: 'Paxos, Raft and ZAB',
    before: [
      'etcd and Consul use **Raft**, and ZooKeeper uses **ZAB**. You know most of both already. A majority elects a leader under a number that only grows, and the leader copies commands to a majority.',
    ],
    names: [
      ['Multi-Paxos', 'Raft', 'ZAB'],
      ['ballot', 'term', 'epoch'],
      ['slot', 'log index', 'zxid'],
      ['prepare, promise', 'RequestVote', 'discovery'],
      ['accept, accepted', 'AppendEntries', 'propose, ack'],
      ['chosen', 'committed', 'committed'],
    ],
    after: [
      '**Who may lead.** In Paxos anybody may, because the promises tell it what it has missed. In Raft a replica only votes for a candidate whose log is at least as up to date as its own, so entries never have to flow to a leader. In ZAB the new leader takes the latest history of a quorum, and synchronizes its followers before it proposes anything.',
      '**Gaps.** Paxos accepts slots in any order, and fills gaps with `NOOP`. Raft and ZAB accept an entry only after all before it. So in ZAB a command may build on earlier ones of the same leader that are not committed yet.',
      '**Old entries.** A Paxos leader proposes what it inherits in its own ballot. In Raft an entry keeps its term, and a majority of copies does not commit an old one: that takes an entry of the current term after it.',
      `**Ties.** Each ballot belongs to one proposer, so one of two ballots is always the higher. Two Raft candidates can share a term and split the votes. None of this changes the usual cost, which is one round trip to a majority. [Howard and Mortier](${PAPERS.raft.url}) compare Paxos and Raft rule by rule.`,
    ],
  },
  scenarios: {
    title: 'All scenarios',
    before: [
      'In each of these you can drop messages, crash machines, cut links and break rules. Then share your story as a link or a file.',
    ],
  },
  papers: {
    title: 'The papers',
    before: ['Each step of a scenario names the section of a paper that it follows.'],
  },
  labs: {
    title: 'Now write it yourself',
    before: [
      '**Five labs** each give you a broken acceptor, proposer or learner in TypeScript. You repair it in your browser, and a run in which it still fails is drawn for you.',
    ],
    open: 'Open the labs',
    after: [
      'To see the whole server under faults, open a [recorded run](#/runs) of the simulator or of a real cluster. It is drawn in the same lanes.',
    ],
  },
};
