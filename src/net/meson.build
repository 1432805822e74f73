module_sources = files(
  'budget.c',
  'channel.c',
  'conn.c',
  'conn_receive.c',
  'conn_send.c',
  'conn_shake.c',
  'listener.c',
  'loop.c',
  'loop_turn.c',
  'origin.c',
  'socket.c',
)
