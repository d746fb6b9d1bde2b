# Plots steady.csv of the current folder. The time after the retention periods is shaded.
set terminal pngcairo size 1200,800 font 'sans,10' noenhanced
set output 'steady.png'
set datafile separator comma
set key autotitle columnhead bottom right
set xlabel 'minutes'
set yrange [0:*]
set y2range [0:1]
set grid
shade = "'steady.csv' using 1:2 axes x1y2 with fillsteps fillcolor '#eeeeee' fillstyle solid notitle"
set multiplot layout 2,2
set title 'Resident memory (MiB)'
plot @shade, for [i=3:6] '' using 1:i with lines
set title 'Data directory (MiB)'
plot @shade, for [i=7:10] '' using 1:i with lines
set title 'File descriptors'
plot @shade, for [i=11:14] '' using 1:i with lines
set title 'p99 latency of the last minute (ms)'
plot @shade, '' using 1:15 with lines
unset multiplot
