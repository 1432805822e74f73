# What a program outside of this tree does, built in the tree so that every checker sees it;
# tests/system/test_embed.py builds it against an installed copy.
if is_variable('libdlog')
  examples = {}
  foreach example : ['hello', 'tail', 'group_commit', 'wal', 'sensor', 'queue']
    examples += {example: executable(example, example + '.c',
      include_directories: include_directories('../include'), link_with: libdlog, dependencies: threads)}
  endforeach
  test('system examples', python, protocol: 'tap', suite: 'system', timeout: 300,
    args: [files('../tests/system/test_examples.py'), examples['wal'], examples['sensor'], examples['queue']])
endif
