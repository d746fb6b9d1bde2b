# Random choices that depend only on the seed. $RANDOM differs between versions of Bash.

seed_dice() { dice=$((($1 * 2654435761 + 1) % 2147483648)); }

# roll N: sets $rolled to a number below N.
roll() {
  dice=$(((dice * 1103515245 + 12345) % 2147483648))
  rolled=$(((dice >> 16) % $1))
}

# pick WORD...: sets $picked.
pick() {
  roll $#
  picked=${*:rolled+1:1}
}

by_chance() {
  roll 2
  ((rolled == 0))
}
